// The encoder of headers; hpack.h describes it.
#include "hpack.h"

#define STATIC_ENTRIES 61

static void write_integer(struct buffer *out, int flags, int prefix_max, int value) {
  *extend(out, 1) = flags | (value < prefix_max ? value : prefix_max);
  if (value < prefix_max) return;
  for (value -= prefix_max; value >= 0x80; value >>= 7) *extend(out, 1) = value | 0x80;
  *extend(out, 1) = value;
}

static void write_text(struct buffer *out, const char *text) {
  write_integer(out, 0, 0x7f, strlen(text));
  append(out, text, strlen(text));
}

// 0 if the table has no entry of the header.
static int index_of(const struct header_table *table, const struct header *header) {
  return header->entry > table->evicted ? STATIC_ENTRIES + 1 + table->added - header->entry : 0;
}

void write_indexed(struct buffer *out, int index) {
  write_integer(out, 0x80, 0x7f, index);
}

void write_header(struct buffer *out, struct header_table *table, struct header *header) {
  if (!header->has_changed && index_of(table, header)) {
    write_indexed(out, index_of(table, header));
    return;
  }
  int bytes = strlen(header->name) + strlen(header->value) + ENTRY_OVERHEAD;
  table->bytes += bytes;
  while (table->bytes > TABLE_BYTES)
    table->bytes -= table->entry_bytes[++table->evicted % ENTRIES_MAX];
  int name = header->static_name ? header->static_name : index_of(table, header);
  write_integer(out, 0x40, 0x3f, name);
  if (!name) write_text(out, header->name);
  write_text(out, header->value);
  header->has_changed = 0;
  header->entry = ++table->added;
  table->entry_bytes[header->entry % ENTRIES_MAX] = bytes;
}
