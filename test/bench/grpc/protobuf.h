// Writes and reads protobuf fields by their numbers.
#pragma once
#include "../driver.h"

enum { VARINT, FIXED64, DELIMITED, FIXED32 = 5 };

struct span {
  const unsigned char *at, *end;
};

static inline void put_varint(struct buffer *out, uint64_t value) {
  for (; value >= 0x80; value >>= 7) *extend(out, 1) = value | 0x80;
  *extend(out, 1) = value;
}

static inline void put_number(struct buffer *out, int field, uint64_t value) {
  if (!value) return;
  put_varint(out, field << 3 | VARINT);
  put_varint(out, value);
}

static inline void put_bytes(struct buffer *out, int field, const void *from, int bytes) {
  put_varint(out, field << 3 | DELIMITED);
  put_varint(out, bytes);
  append(out, from, bytes);
}

static inline void put_text(struct buffer *out, int field, const char *text) {
  put_bytes(out, field, text, strlen(text));
}

// Starts a nested message of less than 16 KiB. Pass the result to `end_nested`.
static inline int begin_nested(struct buffer *out, int field) {
  put_text(out, field, "");
  return out->bytes;
}

static inline void end_nested(struct buffer *out, int begin) {
  int bytes = out->bytes - begin;
  out->start[begin - 1] = bytes;
  if (bytes < 0x80) return;
  extend(out, 1);
  memmove(out->start + begin + 1, out->start + begin, bytes);
  out->start[begin - 1] |= 0x80;
  out->start[begin] = bytes >> 7;
}

// 0 for an empty span, which is the value of an absent field.
static inline uint64_t take_varint(struct span *in) {
  uint64_t value = 0;
  for (int shift = 0; in->at < in->end && shift < 64; shift += 7) {
    value |= (uint64_t)(*in->at & 0x7f) << shift;
    if (*in->at++ < 0x80) break;
  }
  return value;
}

// The bytes of a field's value; `at` is null if the field is absent.
static inline struct span find_field(struct span in, unsigned field) {
  while (in.at < in.end) {
    uint64_t tag = take_varint(&in), type = tag & 7;
    uint64_t bytes = type == FIXED64 ? 8 : type == FIXED32 ? 4 : 0;
    if (type == DELIMITED) bytes = take_varint(&in);
    if (bytes > (uint64_t)(in.end - in.at)) refuse("an answer is not valid protobuf");
    const unsigned char *value = in.at;
    if (type == VARINT) take_varint(&in);
    in.at += bytes;
    if (tag >> 3 == field) return (struct span){value, in.at};
  }
  return (struct span){0};
}
