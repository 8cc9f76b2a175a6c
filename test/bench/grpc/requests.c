// The requests of the gRPC load; field numbers are those of the package apache.rocketmq.v2.
#include "requests.h"
#include "hpack.h"
#include <time.h>
#include <unistd.h>

#define CLIENT_VERSION "5.0.8"
#define HOST "bench-host"
#define SERVICE "/apache.rocketmq.v2.MessagingService/"
#define QUEUES 8
#define BATCH_MESSAGES 32
#define REQUEST_SECONDS 3
#define POLL_SECONDS 20
#define INVISIBLE_SECONDS 600 // no message comes back during a run

const char *topic, *group;

static void write_hex(char *at, int digits, uint64_t value, const char *alphabet) {
  for (; digits--; value >>= 4) at[digits] = alphabet[value & 15];
}

// --- metadata ---

enum { STATIC_AUTHORITY = 1, STATIC_POST = 3, STATIC_PATH, STATIC_HTTP = 6 };
enum { STATIC_CONTENT_TYPE = 31, STATIC_USER_AGENT = 58 };
enum { DATE = 6, REQUEST_ID, CLIENT_ID, TIMEOUT = 11, HEADER_COUNT };

static const struct metadata {
  struct header_table table;
  time_t second;
  struct header authority, paths[METHODS], headers[HEADER_COUNT];
} initial = {
    .authority = {":authority", STATIC_AUTHORITY},
    .paths = {[TELEMETRY] = {":path", STATIC_PATH, SERVICE "Telemetry"},
              [SEND] = {":path", STATIC_PATH, SERVICE "SendMessage"},
              [RECEIVE] = {":path", STATIC_PATH, SERVICE "ReceiveMessage"},
              [ACKNOWLEDGE] = {":path", STATIC_PATH, SERVICE "AckMessage"}},
    .headers = {{"content-type", STATIC_CONTENT_TYPE, "application/grpc"},
                {"te", 0, "trailers"},
                {"user-agent", STATIC_USER_AGENT, "grpc-java-netty/1.50.0"},
                {"x-mq-language", 0, "JAVA"},
                {"x-mq-protocol", 0, "v2"},
                {"x-mq-client-version", 0, CLIENT_VERSION},
                [DATE] = {"x-mq-date-time"},
                [REQUEST_ID] = {"x-mq-request-id"},
                [CLIENT_ID] = {"x-mq-client-id"},
                {"x-mq-namespace", 0, ""},
                {"grpc-accept-encoding", 0, "gzip"},
                [TIMEOUT] = {"grpc-timeout"}}};

struct metadata *new_metadata(int client) {
  struct metadata *m = malloc(sizeof *m);
  *m = initial;
  sprintf(m->authority.value, "%s:%d", plan.addresses[0], plan.port);
  sprintf(m->headers[CLIENT_ID].value, HOST "@%d@%d@%lx", getpid(), client, now());
  return m;
}

static char *change(struct header *header) {
  header->has_changed = 1;
  return header->value;
}

static void write_uuid(char *at) {
  for (int i = 0; i < 36; i += 6) write_hex(at + i, 6, lrand48(), "0123456789abcdef");
  at[8] = at[13] = at[18] = at[23] = '-';
}

// A client sends what is left of its deadline, which differs from call to call.
static void write_timeout(char *at, enum method method) {
  int seconds = REQUEST_SECONDS + (method == RECEIVE ? POLL_SECONDS : 0);
  if (method == TELEMETRY)
    strcpy(at, "31535999M");
  else
    sprintf(at, "%ldu", seconds * 1000000 - 1 - lrand48() % 1000);
}

const struct buffer *encode_metadata(struct metadata *m, enum method method) {
  static struct buffer block;
  time_t second = time(0);
  if (second != m->second)
    strftime(change(m->headers + DATE), sizeof m->headers->value, "%Y%m%dT%H%M%SZ", gmtime(&second));
  m->second = second;
  write_uuid(change(m->headers + REQUEST_ID));
  write_timeout(change(m->headers + TIMEOUT), method);

  block.bytes = 0;
  write_header(&block, &m->table, &m->authority);
  write_header(&block, &m->table, m->paths + method);
  write_indexed(&block, STATIC_POST);
  write_indexed(&block, STATIC_HTTP);
  for (int i = 0; i < HEADER_COUNT; i++) write_header(&block, &m->table, m->headers + i);
  return &block;
}

// --- messages ---

enum { PRODUCER = 1, SIMPLE_CONSUMER = 3 };
enum { IPV4 = 1, JAVA = 1, BY_TAG = 1, IDENTITY = 1, NORMAL = 1, READ_WRITE = 4 };

static struct buffer out;

static void put_resource(int field, const char *name) {
  int resource = begin_nested(&out, field);
  put_text(&out, 2, name);
  end_nested(&out, resource);
}

// A Duration or a Timestamp.
static void put_time(int field, long seconds, long nanoseconds) {
  int value = begin_nested(&out, field);
  put_number(&out, 1, seconds);
  put_number(&out, 2, nanoseconds);
  end_nested(&out, value);
}

static void put_endpoints(int field) {
  int endpoints = begin_nested(&out, field);
  put_number(&out, 1, IPV4);
  int address = begin_nested(&out, 2);
  put_text(&out, 1, plan.addresses[0]);
  put_number(&out, 2, plan.port);
  end_nested(&out, address);
  end_nested(&out, endpoints);
}

static void put_filter(int field) {
  int filter = begin_nested(&out, field);
  put_number(&out, 1, BY_TAG);
  put_text(&out, 2, "*");
  end_nested(&out, filter);
}

const struct buffer *encode_settings(void) {
  out.bytes = 0;
  int settings = begin_nested(&out, 2);
  put_number(&out, 1, group ? SIMPLE_CONSUMER : PRODUCER);
  put_endpoints(2);
  put_time(4, REQUEST_SECONDS, 0);
  if (group) {
    int subscription = begin_nested(&out, 6);
    put_resource(1, group);
    int entry = begin_nested(&out, 2);
    put_resource(1, topic);
    put_filter(2);
    end_nested(&out, entry);
    put_time(5, POLL_SECONDS, 0);
    end_nested(&out, subscription);
  } else {
    int publishing = begin_nested(&out, 5);
    put_resource(1, topic);
    end_nested(&out, publishing);
  }
  int agent = begin_nested(&out, 7);
  put_number(&out, 1, JAVA);
  put_text(&out, 2, CLIENT_VERSION);
  put_text(&out, 3, "Linux");
  put_text(&out, 4, HOST);
  end_nested(&out, agent);
  end_nested(&out, settings);
  return &out;
}

const struct buffer *encode_send(void) {
  static char id[35], body[BODY_BYTES];
  static uint32_t sequence;
  if (!sequence) {
    sprintf(id, "010242AC110002%04X", getpid() & 0xffff);
    memset(body, 'a', sizeof body);
  }
  struct timespec born;
  clock_gettime(CLOCK_REALTIME, &born);
  write_hex(id + 18, 16, (uint64_t)born.tv_sec << 32 | sequence++, "0123456789ABCDEF");

  out.bytes = 0;
  int message = begin_nested(&out, 1);
  put_resource(1, topic);
  int system = begin_nested(&out, 3);
  put_text(&out, 1, "TagA");
  put_text(&out, 2, "order-20250919-000123");
  put_text(&out, 3, id);
  put_number(&out, 5, IDENTITY);
  put_number(&out, 6, NORMAL);
  put_time(7, born.tv_sec, born.tv_nsec / MILLISECOND * MILLISECOND);
  put_text(&out, 8, HOST);
  put_number(&out, 13, sequence % QUEUES);
  end_nested(&out, system);
  put_bytes(&out, 4, body, sizeof body);
  end_nested(&out, message);
  return &out;
}

const struct buffer *encode_receive(void) {
  static uint32_t sequence;
  out.bytes = 0;
  put_resource(1, group);
  int queue = begin_nested(&out, 2);
  put_resource(1, topic);
  put_number(&out, 2, sequence++ % QUEUES);
  put_number(&out, 3, READ_WRITE);
  int broker = begin_nested(&out, 4);
  put_text(&out, 1, "broker-a");
  put_endpoints(3);
  end_nested(&out, broker);
  put_bytes(&out, 5, (char[]){NORMAL}, 1);
  end_nested(&out, queue);
  put_filter(3);
  put_number(&out, 4, BATCH_MESSAGES);
  put_time(5, INVISIBLE_SECONDS, 0);
  put_time(7, POLL_SECONDS, 0);
  return &out;
}

const struct buffer *encode_ack(struct span message_id, struct span receipt_handle) {
  out.bytes = 0;
  put_resource(1, group);
  put_resource(2, topic);
  int entry = begin_nested(&out, 3);
  put_bytes(&out, 1, message_id.at, message_id.end - message_id.at);
  put_bytes(&out, 2, receipt_handle.at, receipt_handle.end - receipt_handle.at);
  end_nested(&out, entry);
  return &out;
}
