// Writes HTTP/2 headers (RFC 7541) as Netty does for the Java client: every header enters the
// dynamic table, and short texts get no Huffman code. Values that change with each call push the
// constant ones out of the table, so indexes move and a server never sees the same bytes twice.
#pragma once
#include "../driver.h"

#define TABLE_BYTES 4096
#define ENTRY_OVERHEAD 32
#define ENTRIES_MAX (TABLE_BYTES / ENTRY_OVERHEAD)

// Entries are numbered from 1 in the order of their arrival.
struct header_table {
  uint64_t added, evicted;
  int bytes, entry_bytes[ENTRIES_MAX];
};

// A header of one connection.
struct header {
  const char *name;
  int static_name; // index of the name in the static table, or 0
  char value[80];
  int has_changed; // since it was last written
  uint64_t entry;  // its newest entry in the dynamic table
};

void write_header(struct buffer *out, struct header_table *table, struct header *header);
void write_indexed(struct buffer *out, int index);
