// Load generator for remoting brokers. One request frame is patched and sent repeatedly; answers
// are matched to requests by opaque.
//
// usage: load -p port -f frame-file [options of driver.h] [options]
//   -q n         rotate the queue id over 0..n-1 (n <= 10; the frame has one digit for it)
//   -k step -z end  pull frames: asks each queue for the offsets 0, step, 2*step ... below end,
//                repeatedly; counts the messages in the answers
//   -y offset    with -k: begins there instead of at 0
//   -e file      also consumes: a pull frame waits on each queue, and latency counts from the time
//                a message should have left to its arrival. Fails if a message does not arrive
//   -o           with -e: each pull commits the offset at which it begins
//   -g n         with -e: this many consumers for each queue, each of which gets every message
//   -b           with -e: consumers begin with the oldest message, and the run ends when they have
//                all caught up; latencies are those of sends
//   -l ms        with -e: messages have this delay, which does not count as latency; waits for all
//   -x file      commits: a frame that ends the transaction of each message that was accepted; it
//                gets no answer
//   -t n         rotates over this many topics; the topic in the frame must end with five zeros
//   -K secret    signs each request; needs WITH_OPENSSL, and JSON frames whose keys are sorted
#include "driver.h"
#include <arpa/inet.h>
#ifdef WITH_OPENSSL
#include <openssl/evp.h>
#endif

#define OPAQUE_SLOTS (1u << 20) // maximum number of requests in flight on all connections
#define FIRST_OPAQUE 1000000001u // ten digits, like the number in the frame file
#define LAST_OPAQUE 2000000000u
#define SIGNATURE_BYTES 28
#define TOPIC_DIGITS 5
#define DELIVERY_MS_MAX 180000 // after the delay

static struct {
  const char *frame_file, *pull_file, *commit_file, *secret;
  int queues, consumers, from_oldest, commits_offsets, topics;
  long step, first_offset, end_offset, delay_ms;
} options = {.consumers = 1};

// The frame and the positions to patch.
static unsigned char *frame;
static int frame_bytes, is_binary, opaque_at, queue_at = -1, topic_at = -1, offset_at = -1, key_at = -1;
static int offset_digits;

// The consumers, one for each queue in turn, and their frame.
static struct connection *consumers;
static int consumer_count, consumers_placed;
static unsigned char *pull_frame;
static int pull_bytes, pull_queue_at, pull_offset_at, pull_commit_at;

// The frame that commits a half message.
static unsigned char *commit_frame;
static int commit_bytes, commit_log_at, commit_queue_at, commit_key_at;

static unsigned next_opaque = FIRST_OPAQUE;
static nanos due_of[OPAQUE_SLOTS];
static uint64_t requests;

// --- the frame ---

static int after(const char *text, int bytes) {
  unsigned char *found = memmem(frame, frame_bytes, text, bytes);
  return found ? (int)(found - frame) + bytes : -1;
}

static unsigned char *read_file(const char *path, int *bytes) {
  FILE *f = fopen(path, "r");
  if (!f) fail(path);
  unsigned char *content = malloc(READ_BYTES);
  *bytes = fread(content, 1, READ_BYTES, f);
  fclose(f);
  return content;
}

static void read_frame(void) {
  frame = read_file(options.frame_file, &frame_bytes);
  is_binary = frame_bytes > 4 && frame[4] == 1;
  opaque_at = is_binary ? 13 : after("\"opaque\":", 9);
  if (opaque_at < 0) refuse("no opaque in the frame");
  if (options.queues) {
    if (queue_at < 0) queue_at = after("\"e\":\"", 5);
    if (queue_at < 0) queue_at = after("\"queueId\":\"", 11);
    if (queue_at < 0) queue_at = after("\0\1e\0\0\0\1", 7);
    if (queue_at < 0) refuse("no queue id of one digit in the frame");
  }
  // A unique key that ends like this is made unique for each message.
  key_at = after("K0000000000", 11);
  if (key_at >= 0) key_at -= 10;
  if (options.topics) {
    topic_at = after("Topic00000\"", 10) - TOPIC_DIGITS;
    if (topic_at < 0) refuse("-t wants a JSON frame whose topic ends in Topic00000");
  }
  if (options.step) {
    offset_at = after("\"queueOffset\":\"", 15);
    if (offset_at < 0 || !options.end_offset) refuse("-k needs -z and a JSON pull frame");
    while (frame[offset_at + offset_digits] >= '0' && frame[offset_at + offset_digits] <= '9')
      offset_digits++;
  }
}

// --- sending ---

#ifdef WITH_OPENSSL
// Copies the JSON text at `from` without its escapes, which are all \u000n. Returns its end.
static unsigned char *copy_value(unsigned char **to, unsigned char *from) {
  for (; *from != '"'; from++) *(*to)++ = *from == '\\' ? *(from += 5) - '0' : *from;
  return from;
}

static EVP_MAC_CTX *start_signature(void) {
  static EVP_MAC_CTX *mac;
  if (mac) return EVP_MAC_init(mac, 0, 0, 0), mac;
  mac = EVP_MAC_CTX_new(EVP_MAC_fetch(0, "HMAC", 0));
  OSSL_PARAM digest[] = {OSSL_PARAM_utf8_string("digest", "SHA1", 4), OSSL_PARAM_END};
  EVP_MAC_init(mac, (const unsigned char *)options.secret, strlen(options.secret), digest);
  return mac;
}

// Signs the values and the body of a request that is ready to leave.
static void sign(unsigned char *request, int bytes) {
  static unsigned char values[1 << 16];
  int body_at = 8 + (request[6] << 8 | request[7]);
  unsigned char *at = memmem(request, body_at, "\"extFields\":{", 13);
  unsigned char *signature = memmem(request, body_at, "\"Signature\":\"", 13);
  if (!at || !signature) refuse("-K needs JSON frames with a signature");
  signature += 13;
  unsigned char *end = values, digest[20], text[SIGNATURE_BYTES + 1];
  for (at += 13; at[-1] != '}'; at += 2) {
    unsigned char *value = (unsigned char *)rawmemchr(at, ':') + 2;
    at = value == signature ? value + SIGNATURE_BYTES : copy_value(&end, value);
  }
  EVP_MAC_CTX *mac = start_signature();
  EVP_MAC_update(mac, values, end - values);
  EVP_MAC_update(mac, request + body_at, bytes - body_at);
  EVP_MAC_final(mac, digest, &(size_t){0}, sizeof digest);
  EVP_EncodeBlock(text, digest, sizeof digest);
  memcpy(signature, text, SIGNATURE_BYTES);
}
#else
#define sign(request, bytes) refuse("-K needs a program that is built with WITH_OPENSSL")
#endif

void add_request(struct connection *c, nanos due) {
  unsigned char *at = append(&c->out, frame, frame_bytes);
  unsigned opaque = next_opaque++;
  if (next_opaque > LAST_OPAQUE) next_opaque = FIRST_OPAQUE;
  if (consumers) memcpy(at + frame_bytes - sizeof due, &due, sizeof due);
  if (is_binary)
    *(uint32_t *)(at + opaque_at) = htonl(opaque);
  else
    write_decimal(at + opaque_at, 10, opaque);
  due_of[opaque % OPAQUE_SLOTS] = due;

  if (key_at >= 0) write_decimal(at + key_at, 10, opaque);

  int queues = options.queues ? options.queues : 1;
  if (queue_at >= 0) at[queue_at] = '0' + requests % queues;
  if (topic_at >= 0)
    write_decimal(at + topic_at, TOPIC_DIGITS, requests / queues % options.topics);
  if (offset_at >= 0) {
    long pages = (options.end_offset - options.first_offset + options.step - 1) / options.step;
    long offset = options.first_offset + requests / queues % pages * options.step;
    write_decimal(at + offset_at, offset_digits, offset);
  }
  if (options.secret) sign(at, frame_bytes);
  requests++;
}

// --- answers ---

static long number_after(const unsigned char *text, int bytes, const char *key) {
  const char *found = memmem(text, bytes, key, strlen(key));
  return found ? atol(found + strlen(key)) : -1;
}

static void count_records(const unsigned char *at, const unsigned char *end) {
  while (end - at >= 4) {
    long bytes = (long)at[0] << 24 | at[1] << 16 | at[2] << 8 | at[3];
    if (bytes <= 0) return;
    messages++;
    at += bytes;
  }
}

#define LOG_OFFSET_DIGITS 15
#define QUEUE_OFFSET_DIGITS 12
#define MESSAGE_ID_CHARACTERS 32 // 16 for the address of the broker, 16 for the log offset

// Commits the half message that the header of an answer tells about.
static void add_commit(struct connection *c, const unsigned char *header, int bytes) {
  const char *id = memmem(header, bytes, "\"msgId\":\"", 9);
  long queue_offset = number_after(header, bytes, "\"queueOffset\":\"");
  if (!id || queue_offset < 0) refuse("an answer without the position of the half message");
  char digits[17] = {0};
  memcpy(digits, id + 9 + MESSAGE_ID_CHARACTERS - 16, 16);
  unsigned char *at = append(&c->out, commit_frame, commit_bytes);
  write_decimal(at + commit_log_at, LOG_OFFSET_DIGITS, strtoull(digits, 0, 16));
  write_decimal(at + commit_queue_at, QUEUE_OFFSET_DIGITS, queue_offset);
  // The key of a message ends with the opaque of its request.
  write_decimal(at + commit_key_at, 10, number_after(header, bytes, "\"opaque\":"));
}

// Reads the code and opaque of an answer whose header has arrived; returns when its request was
// due.
static nanos pair(struct connection *c, const unsigned char *answer, int bytes) {
  int header = answer[5] << 16 | answer[6] << 8 | answer[7];
  if (header > bytes - 8) header = bytes - 8;
  long code, opaque;
  if (answer[4] == 1) {
    code = answer[8] << 8 | answer[9];
    opaque = (long)answer[13] << 24 | answer[14] << 16 | answer[15] << 8 | answer[16];
  } else {
    code = number_after(answer + 8, header, "\"code\":");
    opaque = number_after(answer + 8, header, "\"opaque\":");
  }
  if (code != 0) count_refusal(code);
  if (code == 0) accepted++;
  if (code == 0 && commit_frame) add_commit(c, answer + 8, header);
  if (code == 0 && offset_at >= 0) count_records(answer + 8 + header, answer + bytes);
  return due_of[opaque % OPAQUE_SLOTS];
}

// Reads all complete answers. Of an answer larger than the buffer, only the start is checked and
// the rest is skipped.
static int take_answers(struct connection *c, nanos arrived) {
  int at = 0;
  if (c->in_skip) {
    int skip = c->in_skip < c->in_bytes ? c->in_skip : c->in_bytes;
    c->in_skip -= skip;
    at = skip;
  }
  while (c->in_bytes - at >= 4) {
    unsigned char *answer = c->in + at;
    int bytes = 4 + (answer[0] << 24 | answer[1] << 16 | answer[2] << 8 | answer[3]);
    int have = c->in_bytes - at;
    if (bytes > have && bytes <= READ_BYTES) break;
    if (bytes > have) c->in_skip = bytes - have;
    at += bytes < have ? bytes : have;
    if (c->answered == c->sent) refuse("an answer that nobody asked for");
    nanos due = pair(c, answer, bytes < have ? bytes : have);
    c->answered++;
    if (!consumers || options.from_oldest) measure(arrived - due);
  }
  return at;
}

// --- consumers ---

#define OFFSET_DIGITS 12
#define BEYOND_THE_END 999999999999
#define BODY_LENGTH_AT 84 // in a record whose hosts have IPv4 addresses

static void pull_on(struct connection *c) {
  write_decimal(pull_frame + pull_queue_at, 1, (c - consumers) % options.queues);
  write_decimal(pull_frame + pull_offset_at, OFFSET_DIGITS, c->next_offset);
  if (options.commits_offsets && c->next_offset != BEYOND_THE_END)
    write_decimal(pull_frame + pull_commit_at, OFFSET_DIGITS, c->next_offset);
  if (options.secret) sign(pull_frame, pull_bytes);
  append(&c->out, pull_frame, pull_bytes);
  write_out(c);
}

// Each message ends with the time when it was due.
static void take_messages(const unsigned char *at, const unsigned char *end, nanos arrived) {
  while (end - at > BODY_LENGTH_AT + 4) {
    int bytes = at[0] << 24 | at[1] << 16 | at[2] << 8 | at[3];
    const unsigned char *length = at + BODY_LENGTH_AT;
    int body = length[0] << 24 | length[1] << 16 | length[2] << 8 | length[3];
    nanos due;
    memcpy(&due, length + 4 + body - sizeof due, sizeof due);
    due += options.delay_ms * MILLISECOND;
    // Brokers count in whole milliseconds.
    if (options.delay_ms && arrived + MILLISECOND < due) refuse("a message arrived early");
    if (!options.from_oldest) measure(arrived < due ? 0 : arrived - due);
    messages++;
    at += bytes;
  }
}

static void note_caught_up(struct connection *c) {
  static int caught_up;
  if (!c->has_caught_up && ++caught_up == consumer_count) plan.answers_max = 0;
  c->has_caught_up = 1;
}

static int take_pulled(struct connection *c, nanos arrived) {
  if (c->in_bytes < 8) return 0;
  int bytes = 4 + (c->in[0] << 24 | c->in[1] << 16 | c->in[2] << 8 | c->in[3]);
  if (bytes > READ_BYTES) refuse("an answer larger than the buffer");
  if (c->in_bytes < bytes) return 0;
  int header = c->in[5] << 16 | c->in[6] << 8 | c->in[7];
  if (number_after(c->in + 8, header, "\"code\":") == 0)
    take_messages(c->in + 8 + header, c->in + bytes, arrived);
  if (c->next_offset == BEYOND_THE_END) consumers_placed++;
  c->next_offset = number_after(c->in + 8, header, "\"nextBeginOffset\":\"");
  if (c->next_offset < 0) {
    fprintf(stderr, "%.*s\n", header, c->in + 8);
    refuse("a pull was refused");
  }
  if (options.from_oldest && c->next_offset >= number_after(c->in + 8, header, "\"maxOffset\":\""))
    note_caught_up(c);
  pull_on(c);
  return bytes;
}

// --- the run ---

int take_input(struct connection *c, nanos arrived) {
  int is_consumer = consumers && c >= consumers && c < consumers + consumer_count;
  return is_consumer ? take_pulled(c, arrived) : take_answers(c, arrived);
}

void take_option(int letter, const char *value) {
  switch (letter) {
    case 'f': options.frame_file = value; break;
    case 'e': options.pull_file = value; break;
    case 'q': options.queues = atoi(value); break;
    case 'k': options.step = atol(value); break;
    case 'g': options.consumers = atoi(value); break;
    case 'K': options.secret = value; break;
    case 'b': options.from_oldest = 1; break;
    case 'x': options.commit_file = value; break;
    case 'l': options.delay_ms = atol(value); break;
    case 't': options.topics = atoi(value); break;
    case 'o': options.commits_offsets = 1; break;
    case 'y': options.first_offset = atol(value); break;
    case 'z': options.end_offset = atol(value); break;
  }
}

static void read_commit_frame(void) {
  commit_frame = read_file(options.commit_file, &commit_bytes);
  unsigned char *in_log = memmem(commit_frame, commit_bytes, "\"commitLogOffset\":\"", 19);
  unsigned char *in_queue = memmem(commit_frame, commit_bytes, "\"tranStateTableOffset\":\"", 24);
  unsigned char *in_key = memmem(commit_frame, commit_bytes, "K0000000000", 11);
  if (!in_log || !in_queue || !in_key) refuse("-x needs a JSON frame of END_TRANSACTION");
  commit_log_at = in_log - commit_frame + 19;
  commit_queue_at = in_queue - commit_frame + 24;
  commit_key_at = in_key - commit_frame + 1;
}

// Consumers start at the end of each queue. The first answer corrects an offset that is too high.
static void start_consumers(void) {
  pull_frame = read_file(options.pull_file, &pull_bytes);
  unsigned char *queue = memmem(pull_frame, pull_bytes, "\"queueId\":\"", 11);
  unsigned char *offset = memmem(pull_frame, pull_bytes, "\"queueOffset\":\"", 15);
  unsigned char *commit = memmem(pull_frame, pull_bytes, "\"commitOffset\":\"", 16);
  if (!queue || !offset || !commit) refuse("-e needs a JSON pull frame");
  pull_commit_at = commit - pull_frame + 16;
  pull_queue_at = queue - pull_frame + 11;
  pull_offset_at = offset - pull_frame + 15;
  consumer_count = options.queues * options.consumers;
  consumers = open_connections(consumer_count);
  for (int i = 0; i < consumer_count; i++) {
    consumers[i].next_offset = options.from_oldest ? 0 : BEYOND_THE_END;
    pull_on(consumers + i);
  }
  nanos placed_by = now() + DELIVERY_MS_MAX * MILLISECOND;
  while (!options.from_oldest && consumers_placed < consumer_count) {
    if (now() > placed_by) refuse("the first pulls got no answer");
    turn(0);
  }
}

int main(int count, char **arguments) {
  read_options(count, arguments, "f:q:k:y:z:e:g:t:x:l:K:bo");
  if (!options.frame_file) refuse("-f is needed");
  read_frame();
  if (options.commit_file) read_commit_frame();
  struct connection *all = open_connections(plan.connections);
  if (options.pull_file) start_consumers();
  run_load(all);
  nanos delivered_by = now() + (options.delay_ms + DELIVERY_MS_MAX) * MILLISECOND;
  while (consumers && !options.from_oldest && messages < accepted * options.consumers) {
    if (now() > delivered_by) refuse("accepted messages did not reach the consumers");
    turn(0);
  }
  report(options.step || consumers);
  return 0;
}
