// The client side of gRPC over plaintext HTTP/2 (RFC 9113). A call sends one message that fits into
// one frame. Calls wait, in order, while the server's window or its limit of streams is used up.
// The headers of answers are skipped, because RocketMQ puts the status into the body.
#pragma once
#include "../driver.h"

struct call {
  int method, keeps_sending; // keeps_sending: the client does not end its side of the stream
  long status;
  struct round *round;
  // The rest belongs to http2.c.
  uint32_t stream;
  int unreturned_bytes;  // received since the last WINDOW_UPDATE
  struct buffer partial; // the start of a message
  struct call *next;
};

void start_http2(struct connection *c);
void start_call(struct connection *c, struct call call, const struct buffer *headers,
                const struct buffer *message);

// The generator defines these two.
void take_message(struct connection *c, struct call *call, const unsigned char *at, int bytes);
void end_call(struct connection *c, struct call *call, nanos arrived);
