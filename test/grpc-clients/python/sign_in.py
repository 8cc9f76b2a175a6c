"""The library has no setting for a token or a certificate. But an application can wrap two functions."""

import os
from pathlib import Path

import grpc
from rocketmq.v5.util import Signature

if token_file := os.getenv("TOKEN_FILE"):
    usual_metadata = Signature.metadata
    Signature.metadata = lambda *args: [
        *usual_metadata(*args), ("x-mq-session-token", Path(token_file).read_text())]

if certificate_file := os.getenv("CERTIFICATE_FILE"):
    usual_credentials, pair = grpc.ssl_channel_credentials, Path(certificate_file).read_bytes()
    grpc.ssl_channel_credentials = lambda: usual_credentials(private_key=pair, certificate_chain=pair)
