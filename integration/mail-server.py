#!/usr/bin/python3
"""Accepts mail after STARTTLS and a login, and prints each as a line of JSON: mail-server.py ADDRESS PORT DIRECTORY"""
import email
import email.policy
import json
import signal
import ssl
import subprocess
import sys

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult, Envelope


class Printer:
    async def handle_RCPT(self, _server: object, _session: object, envelope: Envelope, to: str, _: object) -> str:
        if to.startswith("gone@"):
            return "550 no such user"
        envelope.rcpt_tos.append(to)
        return "250 OK"

    async def handle_DATA(self, _server: object, _session: object, envelope: Envelope) -> str:
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        print(json.dumps([mail["subject"], mail.get_content_type(), mail.get_content()]), flush=True)
        return "250 OK"


address, port, directory = sys.argv[1:]
certificate, key = f"{directory}/mail.pem", f"{directory}/mail.key"
subprocess.run(
    ["openssl", "req", "-x509", "-nodes", "-subj", "/CN=mail",
     "-addext", f"subjectAltName=IP:{address},DNS:mail.example.com",
     "-keyout", key, "-out", certificate], check=True, capture_output=True)
tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
tls.load_cert_chain(certificate, key)
Controller(
    Printer(), address, int(port), server_hostname="mail", tls_context=tls, require_starttls=True, auth_required=True,
    authenticator=lambda *call: AuthResult(success=call[-1] == (b"orc", b"letter box"), handled=False)).start()
print("ready", flush=True)
signal.pause()
