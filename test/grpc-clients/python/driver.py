"""Runs the commands of ../README.md with the official gRPC client for Python."""

import os
import sys
import threading

import rocketmq as mq
import sign_in  # noqa: F401
from rocketmq.v5.util.misc import Misc

# The library finds its own address by connecting a socket to a public host. Tests stay on loopback.
Misc._Misc__LOCAL_IP = "127.0.0.1"

producers, consumers, transactions, received = {}, {}, {}, {}
output = threading.Lock()
# With PYTHONUNBUFFERED, sys.stdout loses the rest of a long write that a signal interrupts.
stdout = open(sys.stdout.fileno(), "w", encoding="utf-8", closefd=False)


def say(*words):
    with output:
        print(">", *words, file=stdout, flush=True)


def report(event, view):
    say(event, view.topic, view.body.decode(), view.message_id, view.delivery_attempt,
        view.tag or "", view.message_group or view.lite_topic or "", ",".join(view.keys),
        view.properties.get("colour"))


class Checker(mq.TransactionChecker):
    def check(self, view):
        report("checked", view)
        return {
            b"check-commit": mq.TransactionResolution.COMMIT,
            b"check-rollback": mq.TransactionResolution.ROLLBACK,
        }.get(view.body, mq.TransactionResolution.TRANSACTION_RESOLUTION_UNSPECIFIED)


class Listener(mq.MessageListener):
    def consume(self, view):
        report("got", view)
        fails = view.body == b"fail" or view.body == b"fail-once" and view.delivery_attempt == 1
        return mq.ConsumeResult.FAILURE if fails else mq.ConsumeResult.SUCCESS


def new_message(topic, body):
    message = mq.Message()
    message.topic, message.body, message.keys = topic, body.encode(), "key"
    message.add_property("colour", "blue")
    return message


def start(kind, *args, first=()):
    keys = mq.Credentials(os.getenv("ACCESS_KEY", ""), os.getenv("SECRET_KEY", ""))
    config = mq.ClientConfiguration(sys.argv[1], keys, request_timeout=int(sys.argv[2]))
    client = kind(*first, config, *args, tls_enable="ACCESS_KEY" in os.environ)
    client.startup()
    return client


def run(command, topic, *args):
    match command, *args:
        case ["producer"]:
            producers[topic] = start(mq.Producer, (topic,), Checker())
        case "send", body, tag, group, due:
            message = new_message(topic, body)
            message.tag = tag
            if group != "-":
                message.message_group = group
            if due != "-":
                message.delivery_timestamp = int(due)
            receipt = producers[topic].send(message)
            return f"{receipt.message_id} {receipt.recall_handle}"
        case "prioritise", body, priority:
            message = new_message(topic, body)
            message.priority = int(priority)
            producers[topic].send(message)
        case "send-lite", body, lite_topic:
            message = new_message(topic, body)
            message.lite_topic = lite_topic
            producers[topic].send(message)
        case "recall", handle:
            producers[topic].recall_message(topic, handle)
        case "begin", body:
            transactions[topic] = producers[topic].begin_transaction()
            producers[topic].send(new_message(topic, body), transactions[topic])
        case ["commit"]:
            transactions.pop(topic).commit()
        case ["rollback"]:
            transactions.pop(topic).rollback()
        case "push", tags:
            subscription = {topic: mq.FilterExpression(tags)}
            consumers[topic] = start(mq.PushConsumer, topic, Listener(), subscription)
        case "simple", tags:
            consumers[topic] = start(mq.SimpleConsumer, topic, {topic: mq.FilterExpression(tags)})
        case "lite-push", _:
            consumers[topic] = start(mq.LitePushConsumer, topic, topic, Listener())
        case "lite-simple", _:
            consumers[topic] = start(mq.LiteSimpleConsumer, topic, first=(topic,))
            # Its start does not wait for the settings, and without them it refuses to subscribe.
            consumers[topic]._init_settings_event.wait()
        case "subscribe", lite_topic:
            consumers[topic].subscribe_lite(lite_topic)
        case "unsubscribe", lite_topic:
            consumers[topic].unsubscribe_lite(lite_topic)
        case "receive", seconds:
            for view in consumers[topic].receive(32, int(seconds)) or []:
                received[topic, view.body.decode()] = view
                report("got", view)
        case "ack", body:
            consumers[topic].ack(received[topic, body])
        case "change", body, seconds:
            consumers[topic].change_invisible_duration(received[topic, body], int(seconds))
        case ["close"]:
            producers.pop(topic).shutdown()
            consumers.pop(topic).shutdown()
        case _:
            raise ValueError(f"unknown command {command}")
    return ""


def answer(number, *words):
    try:
        say("ok", number, run(*words))
    except Exception as error:
        say("error", number, " ".join(f"{error!r} {error}".split()))


for line in sys.stdin:
    threading.Thread(target=answer, args=line.split()).start()
os._exit(0)
