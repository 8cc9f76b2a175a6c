// Passes packets between the tun devices `far` of two network namespaces, late and with losses.
// It takes the place of netem, which some kernels lack. Without losses the kernel hands over up to
// 64 KiB at a time, which saves most of the CPU time.
//
// usage: delay namespace-file namespace-file round-trip-ms loss-percent
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define HELD_BYTES_MAX (256L << 20) // further packets are lost
#define READS_AT_A_TIME 64

struct packet {
  struct packet *next;
  double due_ms;
  int to, size;
  char bytes[];
};

static struct packet *first, *last;
static long held_bytes;
static double delay_ms, loss;

static double now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

static int require(int result, const char *what) {
  if (result >= 0) return result;
  perror(what);
  exit(1);
}

static int attach(const char *namespace) {
  struct ifreq device = {.ifr_name = "far", .ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR};
  require(setns(require(open(namespace, O_RDONLY), namespace), CLONE_NEWNET), "setns");
  int tun = require(open("/dev/net/tun", O_RDWR | O_NONBLOCK), "/dev/net/tun");
  require(ioctl(tun, TUNSETIFF, &device), "TUNSETIFF");
  require(ioctl(tun, TUNSETOFFLOAD, TUN_F_CSUM | (loss > 0 ? 0 : TUN_F_TSO4)), "TUNSETOFFLOAD");
  return tun;
}

static void take(int from, int to) {
  static char bytes[1 << 17];
  for (int count = 0; count < READS_AT_A_TIME; count++) {
    int size = read(from, bytes, sizeof bytes);
    if (size <= 0) return;
    if (drand48() < loss || held_bytes > HELD_BYTES_MAX) continue;
    struct packet *packet = malloc(sizeof *packet + size);
    require(packet ? 0 : -1, "malloc");
    *packet = (struct packet){.due_ms = now_ms() + delay_ms, .to = to, .size = size};
    memcpy(packet->bytes, bytes, size);
    *(first ? &last->next : &first) = packet;
    last = packet;
    held_bytes += size;
  }
}

// Returns the milliseconds until the next packet is due.
static double deliver(void) {
  while (first) {
    struct packet *packet = first;
    double wait_ms = packet->due_ms - now_ms();
    if (wait_ms > 0) return wait_ms;
    require(write(packet->to, packet->bytes, packet->size), "write");
    held_bytes -= packet->size;
    first = packet->next;
    free(packet);
  }
  return 1000;
}

int main(int count, char **words) {
  if (count != 5) return 2;
  delay_ms = atof(words[3]) / 2;
  loss = atof(words[4]) / 100;
  srand48(1);
  struct pollfd ends[] = {{attach(words[1]), POLLIN, 0}, {attach(words[2]), POLLIN, 0}};
  fputs("ready\n", stderr);
  for (;;) {
    long ns = deliver() * 1e6;
    ppoll(ends, 2, &(struct timespec){ns / 1000000000, ns % 1000000000}, NULL);
    for (int at = 0; at < 2; at++)
      if (ends[at].revents) take(ends[at].fd, ends[1 - at].fd);
  }
}
