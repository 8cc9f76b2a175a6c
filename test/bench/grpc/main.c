// Load generator for the gRPC port of a proxy. Each connection is one client, which first sends its
// settings on a Telemetry stream. What the driver calls a request is a round here:
//   producer   one SendMessage
//   consumer   one ReceiveMessage, and one AckMessage for each message that it returns
// A message counts only if the body of the answer to its send or ack has the status OK. Other calls
// count as refused, with the code 0 if they ended without a status.
//
// usage: grpc-load -p port -t topic [-g consumer-group] [options of driver.h]
#include "http2.h"
#include "requests.h"

#define OK 20000
#define SETTINGS_SECONDS 120

struct round {
  nanos due;
  int open_calls, has_failed;
};

static struct connection *clients;
static struct metadata **metadata;
static int ready_clients;

static void call_proxy(struct connection *c, enum method method, struct round *round,
                       const struct buffer *message) {
  struct call call = {.method = method, .keeps_sending = method == TELEMETRY, .round = round};
  if (round) round->open_calls++;
  start_call(c, call, encode_metadata(metadata[c - clients], method), message);
}

void add_request(struct connection *c, nanos due) {
  struct round *round = malloc(sizeof *round);
  *round = (struct round){.due = due};
  call_proxy(c, group ? RECEIVE : SEND, round, group ? encode_receive() : encode_send());
}

static void acknowledge(struct connection *c, struct round *round, struct span message) {
  struct span system = find_field(message, 3), body = find_field(message, 4);
  struct span id = find_field(system, 3), receipt_handle = find_field(system, 12);
  if (!id.at || !receipt_handle.at) refuse("a message has no id or no receipt handle");
  if (body.end - body.at != BODY_BYTES) refuse("a message has a body of the wrong size");
  call_proxy(c, ACKNOWLEDGE, round, encode_ack(id, receipt_handle));
}

void take_message(struct connection *c, struct call *call, const unsigned char *at, int bytes) {
  struct span answer = {at, at + bytes}, code = find_field(find_field(answer, 1), 1);
  if (code.at && !call->status) {
    call->status = take_varint(&code);
    if (call->method == TELEMETRY && call->status == OK) ready_clients++;
  }
  if (call->method != RECEIVE) return;
  struct span message = find_field(answer, 2);
  if (message.at) acknowledge(c, call->round, message);
}

void end_call(struct connection *c, struct call *call, nanos arrived) {
  if (call->method == TELEMETRY) refuse("the proxy ended a Telemetry stream");
  struct round *round = call->round;
  if (call->status != OK) {
    count_refusal(call->status);
    round->has_failed = 1;
  } else if (call->method != RECEIVE) {
    accepted++;
    messages++;
  }
  if (--round->open_calls) return;
  if (!round->has_failed) measure(arrived - round->due);
  c->answered++;
  free(round);
}

void take_option(int letter, const char *value) {
  if (letter == 't') topic = value;
  if (letter == 'g') group = value;
}

int main(int count, char **arguments) {
  read_options(count, arguments, "t:g:");
  if (!topic) refuse("-t is needed");
  srand48(now());
  clients = open_connections(plan.connections);
  metadata = calloc(plan.connections, sizeof *metadata);
  for (int i = 0; i < plan.connections; i++) {
    metadata[i] = new_metadata(i);
    start_http2(clients + i);
    call_proxy(clients + i, TELEMETRY, 0, encode_settings());
    write_out(clients + i);
  }
  for (nanos last = now() + SETTINGS_SECONDS * SECOND; ready_clients < plan.connections; turn(0))
    if (now() > last) refuse("the proxy did not accept the settings of a client");
  run_load(clients);
  report(1);
  return 0;
}
