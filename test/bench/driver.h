// What the load generators share: connections, pacing and figures. One thread, epoll.
//   closed loop   every connection keeps `depth` requests in flight
//   open loop     `-r` requests a second in total, whatever the server does; latency counts from
//                 the time the request should have left, so a stall shows in full
// After the measured seconds a generator stops sending and waits for open requests, so that its
// totals can be compared with what the broker stored. It prints `begin` and `end` around the
// measured seconds, and then one line of JSON.
//
//   -a address -p port   of the server; the default address is 127.0.0.1. With several -a, the
//                        connections take them in turn
//   -c n -d n            connections, requests in flight on each (closed loop)
//   -r rate              open loop
//   -s sec -W sec        measured seconds, warm-up before them
//   -n n                 ends earlier, after this many answers
//   -T                   with TLS; only in a program that is built with WITH_OPENSSL
//   -C file              with -T: a client certificate and its key
//   -P pid -X pid        the broker and the proxy, to measure their CPU time; several -P add up
#pragma once
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define READ_BYTES (1 << 18)
#define SERVERS_MAX 8
#define MILLISECOND 1000000ull
#define SECOND (1000 * MILLISECOND)

typedef uint64_t nanos;

struct buffer {
  unsigned char *start;
  int bytes, capacity;
};

struct connection {
  int fd, waits_for_room;
  uint64_t sent, answered;
  unsigned char *in; // has room for READ_BYTES
  int in_bytes;
  struct buffer out;
  int in_skip;         // remoting: bytes of a large answer that are still to be skipped
  long next_offset;    // remoting consumers
  int has_caught_up;   // remoting consumers of a backlog
  struct http2 *http2; // gRPC
  struct ssl_st *tls;
};

// --- what each generator defines ---

void take_option(int letter, const char *value);
// Adds one request to a connection's output. `due` is the time when it should have left.
void add_request(struct connection *c, nanos due);
// Uses the start of `c->in` and counts `c->answered` up; returns the number of bytes it used.
int take_input(struct connection *c, nanos arrived);

// --- what the driver offers ---

extern struct plan {
  const char *addresses[SERVERS_MAX], *certificate;
  int address_count, broker_pids[SERVERS_MAX], broker_count;
  int port, connections, depth, proxy_pid, has_tls;
  double rate, seconds, warm_seconds;
  uint64_t answers_max;
} plan;

extern uint64_t accepted, messages; // counted by the generator

// `letters`: the generator's own options, as for getopt.
void read_options(int count, char **arguments, const char *letters);
struct connection *open_connections(int count);
void write_out(struct connection *c);
// Waits a moment for input and for room. With `sending`, a closed loop replaces answered requests.
void turn(int sending);
void run_load(struct connection *all);
// Records a latency, except during the warm-up.
void measure(nanos latency);
void count_refusal(long code);
// With `by_messages`, rate and CPU time refer to `messages` instead of answers.
void report(int by_messages);

// Makes the buffer longer and returns the new part. Earlier pointers into it become invalid.
unsigned char *extend(struct buffer *b, int bytes);
unsigned char *append(struct buffer *b, const void *from, int bytes);
void drop_front(struct buffer *b, int bytes);
void write_decimal(unsigned char *at, int digits, uint64_t value);
nanos now(void);
_Noreturn void fail(const char *what); // adds the text of errno
_Noreturn void refuse(const char *why);
