"""The C++ client, through Python, behind the command line that all programs of test/clients have."""

import os
import signal
import sys
import threading

from rocketmq.client import Message, Producer, PushConsumer


def say(*words):
    # In one piece: messages come on several threads.
    os.write(1, " ".join(map(str, words)).encode() + b"\n")


def sign_in(client):
    if "ACCESS_KEY" in os.environ:
        client.set_session_credentials(os.environ["ACCESS_KEY"], os.environ["SECRET_KEY"], "ALIYUN")


def send(servers, topic, tag, *texts):
    # The default of three seconds is too short while other tests start their JVMs.
    sender = Producer("senders", timeout=30_000)
    sender.set_namesrv_addr(servers)
    sign_in(sender)
    sender.start()
    for text in texts:
        message = Message(topic)
        message.set_tags(tag)
        message.set_keys(text)
        message.set_body(text)
        if text.startswith("level"):
            message.set_delay_time_level(3)
        if text.startswith("timer"):
            message.set_property("TIMER_DELAY_SEC", "3")
        status = sender.send_sync(message).status
        if status != 0:
            sys.exit(f"send status {status}")
        say("sent", text)
    sender.shutdown()


def consume(servers, topic, group, expression):
    # The traceback of the intended failure could begin in the middle of a line that tests read.
    sys.unraisablehook = lambda _: None

    def receive(message):
        text = message.body.decode()
        say("got", text, message.reconsume_times)
        if text.startswith("again") and message.reconsume_times == 0:
            raise RuntimeError("fails at first, as it should")

    receiver = PushConsumer(group)
    receiver.set_namesrv_addr(servers)
    receiver.set_instance_name(str(os.getpid()))
    receiver.subscribe(topic, receive, expression)
    sign_in(receiver)
    receiver.start()
    say("started")
    ended = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: ended.set())
    ended.wait()
    receiver.shutdown()
    say("stopped")


{"send": send, "consume": consume}[sys.argv[1]](*sys.argv[2:])
