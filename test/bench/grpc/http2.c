// Frames, streams and flow control; http2.h describes them.
#include "http2.h"
#include "hpack.h"

enum { DATA, HEADERS, RST_STREAM = 3, SETTINGS, PING = 6, GOAWAY, WINDOW_UPDATE };
enum { END_STREAM = 1, ACK = 1, END_HEADERS = 4, PADDED = 8, PRIORITY = 0x20 };
enum { HEADER_TABLE_SIZE = 1, ENABLE_PUSH, MAX_CONCURRENT_STREAMS, INITIAL_WINDOW_SIZE };

#define PREFACE "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
#define DEFAULT_PRIORITY "\0\0\0\0\x0f"
#define FRAME_HEAD 9
#define FRAME_BYTES_MAX 16384
#define MESSAGE_HEAD 5
#define DEFAULT_WINDOW 65535
#define RECEIVE_WINDOW (1 << 20) // that of grpc-java
#define BUCKETS 1024

struct http2 {
  int unreturned_bytes;
  long send_window;
  uint32_t next_stream, streams, streams_max;
  struct buffer waiting; // a HEADERS and a DATA frame for each call that has not left yet
  struct call *calls[BUCKETS];
};

static uint32_t read_number(const unsigned char *at, int bytes) {
  uint32_t value = 0;
  while (bytes--) value = value << 8 | *at++;
  return value;
}

static void add_number(struct buffer *out, int bytes, uint64_t value) {
  for (unsigned char *at = extend(out, bytes); bytes--; value >>= 8) at[bytes] = value;
}

// --- sending ---

static void add_head(struct buffer *out, int type, int flags, uint32_t stream, int bytes) {
  add_number(out, 3, bytes);
  add_number(out, 2, type << 8 | flags);
  add_number(out, 4, stream);
}

static void add_window_update(struct connection *c, uint32_t stream, int bytes) {
  add_head(&c->out, WINDOW_UPDATE, 0, stream, 4);
  add_number(&c->out, 4, bytes);
}

void start_http2(struct connection *c) {
  struct http2 *h = c->http2 = malloc(sizeof *h);
  *h = (struct http2){.send_window = DEFAULT_WINDOW, .next_stream = 1, .streams_max = UINT32_MAX};
  append(&c->out, PREFACE, strlen(PREFACE));
  add_head(&c->out, SETTINGS, 0, 0, 12);
  add_number(&c->out, 2, ENABLE_PUSH);
  add_number(&c->out, 4, 0);
  add_number(&c->out, 2, INITIAL_WINDOW_SIZE);
  add_number(&c->out, 4, RECEIVE_WINDOW);
  add_window_update(c, 0, RECEIVE_WINDOW - DEFAULT_WINDOW);
}

static void release_calls(struct connection *c) {
  struct http2 *h = c->http2;
  int at = 0;
  while (at < h->waiting.bytes && h->streams < h->streams_max) {
    int data_at = at + FRAME_HEAD + read_number(h->waiting.start + at, 3);
    int data_bytes = read_number(h->waiting.start + data_at, 3);
    if (data_bytes > h->send_window) break;
    h->send_window -= data_bytes;
    h->streams++;
    at = data_at + FRAME_HEAD + data_bytes;
  }
  if (at) append(&c->out, h->waiting.start, at);
  drop_front(&h->waiting, at);
}

// The link that points to the call of a stream; it is null if there is no such call.
static struct call **link_of(struct http2 *h, uint32_t stream) {
  struct call **link = h->calls + stream / 2 % BUCKETS;
  while (*link && (*link)->stream != stream) link = &(*link)->next;
  return link;
}

void start_call(struct connection *c, struct call call, const struct buffer *headers,
                const struct buffer *message) {
  struct http2 *h = c->http2;
  call.stream = h->next_stream;
  h->next_stream += 2;
  *link_of(h, call.stream) = memcpy(malloc(sizeof call), &call, sizeof call);

  struct buffer *out = &h->waiting;
  int priority_bytes = sizeof DEFAULT_PRIORITY - 1, ending = call.keeps_sending ? 0 : END_STREAM;
  add_head(out, HEADERS, END_HEADERS | PRIORITY, call.stream, priority_bytes + headers->bytes);
  append(out, DEFAULT_PRIORITY, priority_bytes);
  append(out, headers->start, headers->bytes);
  add_head(out, DATA, ending, call.stream, MESSAGE_HEAD + message->bytes);
  add_number(out, MESSAGE_HEAD, message->bytes);
  append(out, message->start, message->bytes);
  release_calls(c);
}

// --- receiving ---

struct frame {
  int bytes, type, flags;
  uint32_t stream;
  const unsigned char *payload;
};

static void take_settings(struct connection *c, struct frame f) {
  for (int at = 0; at + 6 <= f.bytes; at += 6) {
    uint32_t key = read_number(f.payload + at, 2), value = read_number(f.payload + at + 2, 4);
    if (key == MAX_CONCURRENT_STREAMS) c->http2->streams_max = value;
    if (key == HEADER_TABLE_SIZE && value < TABLE_BYTES)
      refuse("the server's header table is smaller than 4 KiB");
    if (key == INITIAL_WINDOW_SIZE && value < FRAME_BYTES_MAX)
      refuse("the server's window for a stream is smaller than a frame");
  }
  add_head(&c->out, SETTINGS, ACK, 0, 0);
}

// Gives a window back once half of it is used.
static void use_window(struct connection *c, uint32_t stream, int *unreturned, int bytes) {
  *unreturned += bytes;
  if (*unreturned < RECEIVE_WINDOW / 2) return;
  add_window_update(c, stream, *unreturned);
  *unreturned = 0;
}

static void take_data(struct connection *c, struct call *call, struct frame f) {
  if (f.flags & PADDED) refuse("padded frames are not supported");
  use_window(c, f.stream, &call->unreturned_bytes, f.bytes);
  struct buffer *in = &call->partial;
  append(in, f.payload, f.bytes);
  int at = 0;
  while (in->bytes - at >= MESSAGE_HEAD) {
    if (in->start[at]) refuse("compressed answers are not supported");
    long bytes = read_number(in->start + at + 1, 4);
    if (bytes > in->bytes - at - MESSAGE_HEAD) break;
    take_message(c, call, in->start + at + MESSAGE_HEAD, bytes);
    at += MESSAGE_HEAD + bytes;
  }
  drop_front(in, at);
}

static void take_stream_frame(struct connection *c, struct frame f, nanos arrived) {
  if (f.type == DATA) use_window(c, 0, &c->http2->unreturned_bytes, f.bytes);
  struct call **link = link_of(c->http2, f.stream), *call = *link;
  if (!call) return; // a server may reset a stream that it has ended
  if (f.type == DATA && f.bytes) take_data(c, call, f);
  if (f.type != RST_STREAM && !(f.flags & END_STREAM)) return;
  if (f.type == RST_STREAM) call->status = 0;
  *link = call->next;
  c->http2->streams--;
  end_call(c, call, arrived);
  free(call->partial.start);
  free(call);
}

static void take_frame(struct connection *c, struct frame f, nanos arrived) {
  switch (f.type) {
    case DATA:
    case HEADERS:
    case RST_STREAM: take_stream_frame(c, f, arrived); break;
    case SETTINGS:
      if (!(f.flags & ACK)) take_settings(c, f);
      break;
    case WINDOW_UPDATE:
      if (!f.stream) c->http2->send_window += read_number(f.payload, 4);
      break;
    case PING:
      add_head(&c->out, PING, ACK, 0, f.bytes);
      append(&c->out, f.payload, f.bytes);
      break;
    case GOAWAY:
      fprintf(stderr, "error %u %.*s\n", read_number(f.payload + 4, 4), f.bytes - 8, f.payload + 8);
      refuse("the server sent GOAWAY");
  }
}

int take_input(struct connection *c, nanos arrived) {
  int at = 0;
  while (c->in_bytes - at >= FRAME_HEAD) {
    const unsigned char *head = c->in + at;
    struct frame f = {read_number(head, 3), head[3], head[4], read_number(head + 5, 4),
                      head + FRAME_HEAD};
    if (f.bytes > FRAME_BYTES_MAX) refuse("a frame is larger than 16 KiB: is this a gRPC port?");
    if (f.bytes > c->in_bytes - at - FRAME_HEAD) break;
    take_frame(c, f, arrived);
    at += FRAME_HEAD + f.bytes;
  }
  release_calls(c);
  return at;
}
