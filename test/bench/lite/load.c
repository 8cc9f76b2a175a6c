// Load generator for lite topics. It sends what a proxy sends to a broker: producers write to all
// lite topics in turn, and each consumer pops its share of them and acknowledges each message.
// The rate is that of acknowledged messages. Latency counts from a send to its arrival in a pop.
//
// usage: lite-load -p port -t n -g n [options of driver.h] [options]
//   -t n   lite topics        -g n   consumers, each with a connection
//   -w n   closed loop: so many messages are between their send and their acknowledgement; use -d 0
//   -y n   the number of messages that earlier runs have sent
//   -S     subscribes first   -m n   ends after this many messages
#include "../driver.h"
#include <arpa/inet.h>
#include <stdarg.h>
#include <time.h>

#define BODY_BYTES 1024
#define BODY_LENGTH_AT 84 // in a record whose hosts have IPv4 addresses
#define STRIDE 7919       // a prime, so that one round reaches every lite topic
#define POLL_MS 2000
#define POP_TIMEOUT_MS 8000
#define INVISIBLE_MS 60000
#define END_SECONDS_MAX 300
#define NO_MESSAGE 210
#define NAMES "\"consumerGroup\":\"agents\",\"topic\":\"sessions\""

// An answer repeats the opaque of its request, which is the request's code. A message of an earlier
// run is acknowledged without an answer, and reported like a refusal with the code REPEATED.
enum { REPEATED = 1, SEND = 310, ACK = 200051, POP = 200070, SUBSCRIBE = 200071 };

static struct {
  long topics, consumers, window, earlier, messages_max;
  int subscribes;
} options;

static struct connection *producers, *consumers;
static nanos started_at, *popped_at; // of each consumer; 0 without an open pop
static long sends, open_sends, open_pops, open_subscriptions;
static int is_sending = 1, is_popping = 1, is_oneway;

__attribute__((format(printf, 5, 6))) static void add_frame(struct connection *c, int code,
    const void *body, int body_bytes, const char *fields, ...) {
  char header[1024];
  va_list values;
  va_start(values, fields);
  int bytes = sprintf(header, "{\"code\":%d,\"extFields\":{", code);
  bytes += vsprintf(header + bytes, fields, values);
  bytes += sprintf(header + bytes,
      "},\"flag\":%d,\"language\":\"JAVA\",\"opaque\":%d,\"serializeTypeCurrentRPC\":\"JSON\","
      "\"version\":479}", is_oneway ? 2 : 0, code);
  va_end(values);
  uint32_t lengths[] = {htonl(4 + bytes + body_bytes), htonl(bytes)};
  append(&c->out, lengths, sizeof lengths);
  append(&c->out, header, bytes);
  if (body_bytes) append(&c->out, body, body_bytes);
}

static long wall_ms(void) {
  struct timespec t;
  clock_gettime(CLOCK_REALTIME, &t);
  return t.tv_sec * 1000 + t.tv_nsec / MILLISECOND;
}

void add_request(struct connection *c, nanos due) {
  static unsigned char body[BODY_BYTES];
  long number = options.earlier + sends++;
  memcpy(body, &due, sizeof due);
  open_sends++;
  add_frame(c, SEND, body, sizeof body,
      "\"a\":\"producers\",\"b\":\"sessions\",\"c\":\"TBW102\",\"d\":\"4\",\"e\":\"0\",\"f\":\"0\","
      "\"g\":\"%ld\",\"h\":\"0\",\"i\":\"UNIQ_KEY\\u0001%032lX\\u0002__LITE_TOPIC\\u0001session-%ld"
      "\\u0002\",\"j\":\"0\",\"k\":\"false\",\"m\":\"false\"",
      wall_ms(), number, number * STRIDE % options.topics);
}

// In a closed loop: sends the next message on the next connection.
static void send_next(void) {
  if (!is_sending || !options.window) return;
  if (options.messages_max && sends >= options.messages_max) plan.answers_max = 0;
  else add_request(producers + sends % plan.connections, now());
}

static void pop(struct connection *c) {
  static long attempts;
  open_pops += !popped_at[c - consumers];
  popped_at[c - consumers] = now();
  add_frame(c, POP, 0, 0,
      NAMES ",\"clientId\":\"client-%ld\",\"maxMsgNum\":\"32\",\"invisibleTime\":\"%d\","
      "\"pollTime\":\"%d\",\"bornTime\":\"%ld\",\"attemptId\":\"%ld-%ld\"",
      c - consumers, INVISIBLE_MS, POLL_MS, wall_ms(), options.earlier, attempts++);
}

// RocketMQ leaves a few pops unanswered. A client then pops again after its timeout.
static void repeat_lost_pops(nanos at) {
  static nanos checked_at;
  if (at < checked_at + SECOND / 4) return;
  checked_at = at;
  for (int i = 0; i < options.consumers; i++) {
    if (!popped_at[i] || at < popped_at[i] + POP_TIMEOUT_MS * MILLISECOND) continue;
    count_refusal(NO_MESSAGE);
    popped_at[i] = 0;
    open_pops--;
    if (is_popping) pop(consumers + i);
    write_out(consumers + i);
  }
}

static void subscribe(struct connection *c) {
  char *body;
  size_t bytes;
  FILE *text = open_memstream(&body, &bytes);
  fprintf(text, "{\"subscriptionSet\":[{\"action\":\"COMPLETE_ADD\",\"clientId\":\"client-%ld\","
      "\"group\":\"agents\",\"topic\":\"sessions\",\"version\":0,\"liteTopicSet\":[", c - consumers);
  for (long topic = c - consumers; topic < options.topics; topic += options.consumers)
    fprintf(text, "%s\"session-%ld\"", topic < options.consumers ? "" : ",", topic);
  fprintf(text, "]}]}");
  fclose(text);
  open_subscriptions++;
  add_frame(c, SUBSCRIBE, body, bytes, "%s", "");
  free(body);
}

static const char *after(const void *text, int bytes, const char *key) {
  const char *found = memmem(text, bytes, key, strlen(key));
  if (!found) refuse(key);
  return found + strlen(key);
}

static int int_at(const unsigned char *at) {
  return at[0] << 24 | at[1] << 16 | at[2] << 8 | at[3];
}

static void acknowledge(struct connection *c, const unsigned char *record, long pop_ms) {
  const unsigned char *rest = record + BODY_LENGTH_AT + 4 + BODY_BYTES;
  int bytes = record + int_at(record) - rest;
  long topic = atol(after(rest, bytes, "__LITE_TOPIC\1session-"));
  long offset = atol(after(rest, bytes, "INNER_MULTI_QUEUE_OFFSET\1"));
  if (topic % options.consumers != c - consumers) refuse("a message for another consumer");
  add_frame(c, ACK, 0, 0,
      NAMES ",\"queueId\":\"0\",\"offset\":\"%ld\",\"liteTopic\":\"session-%ld\","
      "\"extraInfo\":\"0 %ld %d 999 0 broker-a 0 %ld\"",
      offset, topic, pop_ms, INVISIBLE_MS, offset);
}

static void take_answer(struct connection *c, const unsigned char *answer, nanos arrived) {
  const unsigned char *header = answer + 8, *end = answer + 4 + int_at(answer);
  int bytes = int_at(answer + 4);
  long code = atol(after(header, bytes, "\"code\":"));
  long request = atol(after(header, bytes, "\"opaque\":"));
  if (code != 0 && code != NO_MESSAGE) count_refusal(code);
  if (code != 0 && request != SEND && request != POP) {
    fprintf(stderr, "%.*s\n", bytes, header);
    refuse("an acknowledgement or a subscription was refused");
  }
  if (request == SUBSCRIBE) open_subscriptions--;
  if (request == ACK) messages++;
  if (request == ACK || (request == SEND && code != 0)) send_next();
  if (request == SEND) {
    open_sends--;
    accepted += code == 0;
    c->answered += !options.window;
  }
  if (request != POP) return;
  open_pops -= popped_at[c - consumers] != 0;
  popped_at[c - consumers] = 0;
  for (const unsigned char *record = header + bytes; record < end; record += int_at(record)) {
    nanos due;
    memcpy(&due, record + BODY_LENGTH_AT + 4, sizeof due);
    is_oneway = due < started_at;
    if (is_oneway) count_refusal(REPEATED);
    else measure(arrived - due);
    acknowledge(c, record, atol(after(header, bytes, "\"popTime\":\"")));
    is_oneway = 0;
  }
  if (is_popping) pop(c);
}

static void write_sends(void) {
  for (int i = 0; i < plan.connections; i++)
    if (producers[i].out.bytes && !producers[i].waits_for_room) write_out(producers + i);
}

int take_input(struct connection *c, nanos arrived) {
  int at = 0;
  for (; c->in_bytes - at >= 4 && c->in_bytes - at - 4 >= int_at(c->in + at);
       at += 4 + int_at(c->in + at))
    take_answer(c, c->in + at, arrived);
  write_sends();
  repeat_lost_pops(arrived);
  return at;
}

void take_option(int letter, const char *value) {
  switch (letter) {
    case 't': options.topics = atol(value); break;
    case 'g': options.consumers = atol(value); break;
    case 'w': options.window = atol(value); break;
    case 'y': options.earlier = atol(value); break;
    case 'm': options.messages_max = atol(value); break;
    case 'S': options.subscribes = 1; break;
  }
}

static void turn_before(nanos deadline, const char *missing) {
  if (now() > deadline) refuse(missing);
  turn(0);
  repeat_lost_pops(now());
}

int main(int count, char **arguments) {
  read_options(count, arguments, "t:g:w:y:m:S");
  if (!options.topics || !options.consumers) refuse("-t and -g are needed");
  producers = open_connections(plan.connections);
  consumers = open_connections(options.consumers);
  started_at = now();
  popped_at = calloc(options.consumers, sizeof *popped_at);
  nanos deadline = now() + END_SECONDS_MAX * SECOND;
  for (int i = 0; i < options.consumers; i++) {
    if (options.subscribes) subscribe(consumers + i);
    pop(consumers + i);
    write_out(consumers + i);
    while (open_subscriptions > 4) turn_before(deadline, "subscriptions got no answer");
  }
  while (open_subscriptions) turn_before(deadline, "subscriptions got no answer");
  for (int i = 0; i < options.window; i++) send_next();
  write_sends();
  run_load(producers);
  is_sending = 0;
  deadline = now() + END_SECONDS_MAX * SECOND;
  while (open_sends || messages < accepted) turn_before(deadline, "messages did not arrive");
  // No pop may stay behind: it would take messages of the next run.
  is_popping = 0;
  while (open_pops) turn_before(deadline, "pops got no answer");
  for (uint64_t extra = accepted; extra < messages; extra++) count_refusal(REPEATED);
  report(1);
  return 0;
}
