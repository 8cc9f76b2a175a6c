// The loop of the load generators; driver.h describes it.
#include "driver.h"
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#ifdef WITH_OPENSSL
#include <openssl/ssl.h>
#endif

#define LATENCY_BUCKETS 2000000 // of 1 µs each; slower answers count as 2 s
#define OUTPUT_BYTES_MAX (64 << 20)
#define OPEN_LOOP_DEPTH 320000 // maximum for all connections
#define DRAIN_SECONDS 30 // for late answers of an overloaded broker; ends once all are there
#define CODES 65536

struct plan plan = {.addresses = {"127.0.0.1"}, .connections = 1, .depth = 64, .seconds = 5,
                    .warm_seconds = 1, .answers_max = UINT64_MAX};
uint64_t accepted, messages;

static int poller, measuring;
static nanos next_due;
static uint32_t latencies[LATENCY_BUCKETS];
static uint64_t sent, answered, measured, refusals[CODES], slowest_us;

// The counters at the start and at the end of the measured seconds.
static struct reading {
  nanos at;
  uint64_t answered, messages;
  double broker_cpu, proxy_cpu;
} before, after;

void fail(const char *what) {
  perror(what);
  exit(1);
}

void refuse(const char *why) {
  fprintf(stderr, "load: %s\n", why);
  exit(2);
}

nanos now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return (nanos)t.tv_sec * 1000000000u + t.tv_nsec;
}

// --- bytes ---

void write_decimal(unsigned char *at, int digits, uint64_t value) {
  for (int i = digits - 1; i >= 0; i--, value /= 10) at[i] = '0' + value % 10;
}

unsigned char *extend(struct buffer *b, int bytes) {
  b->bytes += bytes;
  if (b->bytes > b->capacity) {
    b->capacity = 2 * b->bytes;
    b->start = realloc(b->start, b->capacity);
    if (!b->start) fail("realloc");
  }
  return b->start + b->bytes - bytes;
}

unsigned char *append(struct buffer *b, const void *from, int bytes) {
  return memcpy(extend(b, bytes), from, bytes);
}

void drop_front(struct buffer *b, int bytes) {
  b->bytes -= bytes;
  if (bytes && b->bytes) memmove(b->start, b->start + bytes, b->bytes);
}

// --- connections ---

#ifdef WITH_OPENSSL
static void start_tls(struct connection *c) {
  static SSL_CTX *context;
  if (!context) context = SSL_CTX_new(TLS_client_method());
  c->tls = SSL_new(context);
  if (plan.certificate && (SSL_use_certificate_file(c->tls, plan.certificate, SSL_FILETYPE_PEM) != 1 ||
                           SSL_use_PrivateKey_file(c->tls, plan.certificate, SSL_FILETYPE_PEM) != 1))
    refuse("-C needs a file with a certificate and its key");
  SSL_set_mode(c->tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_set_fd(c->tls, c->fd);
  if (SSL_connect(c->tls) != 1) refuse("the TLS handshake failed");
}

// Turns a result of OpenSSL into one of `read` or `write`.
static int result_of(struct connection *c, int n) {
  if (n > 0) return n;
  int error = SSL_get_error(c->tls, n);
  errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : EIO;
  return -1;
}

static int write_some(struct connection *c, const void *from, int bytes) {
  return c->tls ? result_of(c, SSL_write(c->tls, from, bytes)) : write(c->fd, from, bytes);
}

// Reads whole records only, because epoll does not see the rest of one.
static int read_some(struct connection *c, unsigned char *into, int room) {
  if (!c->tls) return read(c->fd, into, room);
  int all = 0, n = 0;
  while (room - all >= SSL3_RT_MAX_PLAIN_LENGTH && (n = SSL_read(c->tls, into + all, room - all)) > 0)
    all += n;
  return all ? all : result_of(c, n);
}
#else
#define start_tls(c) refuse("-T needs a program that is built with WITH_OPENSSL")
#define write_some(c, from, bytes) write((c)->fd, from, bytes)
#define read_some(c, into, room) read((c)->fd, into, room)
#endif

// Allows as many connections as the system permits for a process.
static void allow_connections(void) {
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

static void open_connection(struct connection *c) {
  static int opened;
  const char *address = plan.addresses[plan.address_count ? opened++ % plan.address_count : 0];
  int one = 1;
  struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(plan.port)};
  if (inet_pton(AF_INET, address, &to.sin_addr) != 1) refuse("-a wants an IPv4 address");
  c->fd = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(c->fd, (void *)&to, sizeof to)) fail("connect");
  setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  if (plan.has_tls) start_tls(c);
  fcntl(c->fd, F_SETFL, O_NONBLOCK);
  c->in = malloc(READ_BYTES);
  struct epoll_event e = {.events = EPOLLIN, .data.ptr = c};
  epoll_ctl(poller, EPOLL_CTL_ADD, c->fd, &e);
}

struct connection *open_connections(int count) {
  allow_connections();
  if (!poller) poller = epoll_create1(0);
  struct connection *all = calloc(count, sizeof *all);
  for (int i = 0; i < count; i++) open_connection(all + i);
  return all;
}

static void watch_for_room(struct connection *c, int waits) {
  if (waits == c->waits_for_room) return;
  c->waits_for_room = waits;
  struct epoll_event e = {.events = EPOLLIN | (waits ? EPOLLOUT : 0), .data.ptr = c};
  epoll_ctl(poller, EPOLL_CTL_MOD, c->fd, &e);
}

void write_out(struct connection *c) {
  int written = 0;
  while (written < c->out.bytes) {
    int n = write_some(c, c->out.start + written, c->out.bytes - written);
    if (n < 0 && errno == EAGAIN) break;
    if (n < 0) fail("write");
    written += n;
  }
  drop_front(&c->out, written);
  watch_for_room(c, c->out.bytes > 0);
}

// Returns the number of requests that were answered.
static int read_in(struct connection *c) {
  int n = read_some(c, c->in + c->in_bytes, READ_BYTES - c->in_bytes);
  if (n < 0 && errno == EAGAIN) return 0;
  if (n <= 0) refuse("the server closed a connection");
  c->in_bytes += n;
  uint64_t earlier = c->answered;
  int used = take_input(c, now());
  c->in_bytes -= used;
  memmove(c->in, c->in + used, c->in_bytes);
  answered += c->answered - earlier;
  return c->answered - earlier;
}

// --- figures ---

static double cpu_seconds_of(int pid) {
  clockid_t clock;
  struct timespec t;
  if (!pid || clock_getcpuclockid(pid, &clock) || clock_gettime(clock, &t)) return 0;
  return t.tv_sec + t.tv_nsec / 1e9;
}

static struct reading take_reading(void) {
  double brokers = 0;
  for (int i = 0; i < plan.broker_count; i++) brokers += cpu_seconds_of(plan.broker_pids[i]);
  return (struct reading){now(), answered, messages, brokers, cpu_seconds_of(plan.proxy_pid)};
}

void measure(nanos latency) {
  if (!measuring) return;
  uint64_t us = latency / 1000;
  latencies[us < LATENCY_BUCKETS ? us : LATENCY_BUCKETS - 1]++;
  measured++;
  if (us > slowest_us) slowest_us = us;
}

void count_refusal(long code) {
  refusals[code >= 0 && code < CODES ? code : CODES - 1]++;
}

static double percentile_ms(double share) {
  uint64_t rank = measured * share, seen = 0;
  if (rank >= measured && measured) rank = measured - 1;
  for (int us = 0; us < LATENCY_BUCKETS; us++)
    if ((seen += latencies[us]) > rank) return us / 1000.0;
  return 0;
}

static double percent_within(int limit_us) {
  uint64_t seen = 0;
  for (int us = 0; us < limit_us; us++) seen += latencies[us];
  return measured ? 100.0 * seen / measured : 0;
}

// Tells the caller that the measured time begins or ends, so that it can read further counters.
static void mark(const char *word) {
  puts(word);
  fflush(stdout);
}

void report(int by_messages) {
  double seconds = (after.at - before.at) / 1e9;
  double broker_cpu = after.broker_cpu - before.broker_cpu;
  double proxy_cpu = after.proxy_cpu - before.proxy_cpu;
  uint64_t in_time = after.answered - before.answered;
  uint64_t units = by_messages ? after.messages - before.messages : in_time;
  printf("{\"perSecond\":%.1f,\"messagesPerSecond\":%.1f", in_time / seconds, units / seconds);
  printf(",\"p50Ms\":%.3f,\"p99Ms\":%.3f", percentile_ms(.5), percentile_ms(.99));
  printf(",\"p999Ms\":%.3f,\"p9999Ms\":%.3f", percentile_ms(.999), percentile_ms(.9999));
  printf(",\"percentWithin1Ms\":%.3f", percent_within(1000));
  printf(",\"maxMs\":%.3f", slowest_us / 1000.0);
  printf(",\"brokerCores\":%.3f", broker_cpu / seconds);
  printf(",\"brokerCpuUs\":%.3f", units ? broker_cpu * 1e6 / units : 0);
  printf(",\"proxyCpuUs\":%.3f", units ? proxy_cpu * 1e6 / units : 0);
  printf(",\"sent\":%lu,\"answered\":%lu,\"accepted\":%lu", sent, answered, accepted);
  if (by_messages) printf(",\"consumed\":%lu", messages);
  printf(",\"refused\":{");
  for (int code = 0, n = 0; code < CODES; code++)
    if (refusals[code]) printf("%s\"%d\":%lu", n++ ? "," : "", code, refusals[code]);
  printf("}}\n");
}

// --- the run ---

static void send_request(struct connection *c, nanos due) {
  add_request(c, due);
  c->sent++;
  sent++;
}

static int depth_of_connection(void) {
  if (plan.rate <= 0) return plan.depth;
  int depth = OPEN_LOOP_DEPTH / plan.connections;
  return depth < 64 ? 64 : depth;
}

// Open loop: sends everything that should have left by now. A connection that is
// `depth_of_connection` requests behind delays the rest, whose latency keeps counting.
static void send_due(struct connection *all, nanos start, nanos at) {
  static uint64_t scheduled;
  static int next;
  double interval = 1e9 / plan.rate;
  uint64_t depth = depth_of_connection();
  uint64_t due = (uint64_t)((at - start) / interval);
  int first = next, added = 0;
  for (; scheduled < due; scheduled++, added++) {
    struct connection *c = all + next;
    if (c->sent - c->answered >= depth) break;
    if (c->out.bytes > OUTPUT_BYTES_MAX) break;
    next = (next + 1) % plan.connections;
    send_request(c, start + (nanos)(scheduled * interval));
  }
  next_due = start + (nanos)((scheduled + 1) * interval);
  for (int i = 0; i < added && i < plan.connections; i++)
    write_out(all + (first + i) % plan.connections);
}

static long wait_nanos(int sending) {
  if (plan.rate <= 0 || !sending) return 50000000;
  nanos t = now();
  return next_due <= t ? 0 : next_due - t < 1000000 ? next_due - t : 1000000;
}

void turn(int sending) {
  struct epoll_event events[256];
  struct timespec wait = {0, wait_nanos(sending)};
  int n = epoll_pwait2(poller, events, 256, &wait, 0);
  for (int i = 0; i < n; i++) {
    struct connection *c = events[i].data.ptr;
    if (events[i].events & EPOLLOUT) write_out(c);
    if (!(events[i].events & (EPOLLIN | EPOLLHUP | EPOLLERR))) continue;
    int taken = read_in(c);
    if (plan.rate <= 0 && sending && taken) {
      nanos t = now();
      while (taken--) send_request(c, t);
    }
    if (c->out.bytes) write_out(c);
  }
}

void run_load(struct connection *all) {
  nanos start = now(), measure_at = start + (nanos)(plan.warm_seconds * 1e9);
  // A little early, because the work of the caller would show in the latencies.
  nanos mark_at = measure_at - 20 * MILLISECOND;
  nanos end = measure_at + (nanos)(plan.seconds * 1e9), t;
  if (plan.rate <= 0)
    for (int i = 0; i < plan.connections; i++) {
      for (int k = 0; k < plan.depth; k++) send_request(all + i, now());
      write_out(all + i);
    }

  before = take_reading();
  while ((t = now()) < end && answered < plan.answers_max) {
    if (t >= mark_at) {
      mark("begin");
      mark_at = end;
    }
    if (!measuring && t >= measure_at) {
      measuring = 1;
      before = take_reading();
    }
    if (plan.rate > 0) send_due(all, start, t);
    turn(1);
  }
  after = take_reading();
  mark("end");

  // In the open loop, requests that are late when time is up still count for the latency.
  measuring = plan.rate > 0;
  for (nanos last = now() + DRAIN_SECONDS * SECOND; answered < sent && now() < last;) turn(0);
}

static int next_server(int *count) {
  if (*count == SERVERS_MAX) refuse("-a or -P is given too often");
  return (*count)++;
}

void read_options(int count, char **arguments, const char *letters) {
  char known[64];
  snprintf(known, sizeof known, "a:p:c:d:s:r:P:X:W:n:C:T%s", letters);
  for (int o; (o = getopt(count, arguments, known)) != -1;) switch (o) {
      case 'a': plan.addresses[next_server(&plan.address_count)] = optarg; break;
      case 'p': plan.port = atoi(optarg); break;
      case 'c': plan.connections = atoi(optarg); break;
      case 'd': plan.depth = atoi(optarg); break;
      case 's': plan.seconds = atof(optarg); break;
      case 'r': plan.rate = atof(optarg); break;
      case 'P': plan.broker_pids[next_server(&plan.broker_count)] = atoi(optarg); break;
      case 'W': plan.warm_seconds = atof(optarg); break;
      case 'n': plan.answers_max = atol(optarg); break;
      case 'X': plan.proxy_pid = atoi(optarg); break;
      case 'C': plan.certificate = optarg; break;
      case 'T': plan.has_tls = 1; break;
      case '?': exit(2);
      default: take_option(o, optarg);
    }
  if (!plan.port) refuse("-p is needed");
}
