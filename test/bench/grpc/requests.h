// The metadata and the messages that the Java client of RocketMQ's gRPC API sends. Each function
// returns a buffer that stays valid until the next metadata or the next message is made.
#pragma once
#include "protobuf.h"

#define BODY_BYTES 1024

enum method { TELEMETRY, SEND, RECEIVE, ACKNOWLEDGE, METHODS };

extern const char *topic, *group; // a producer has no group

// The metadata of one client, which has one connection.
struct metadata *new_metadata(int client);
const struct buffer *encode_metadata(struct metadata *m, enum method method);

const struct buffer *encode_settings(void);
const struct buffer *encode_send(void);
const struct buffer *encode_receive(void);
const struct buffer *encode_ack(struct span message_id, struct span receipt_handle);
