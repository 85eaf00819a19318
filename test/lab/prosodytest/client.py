"""A slixmpp client. Usage: client.py JID HOST PORT CERTIFICATE.

It reads lines of JSON, each a method of slixmpp.ClientXMPP and its arguments, and prints each stanza
that it receives on one line. It accepts and returns subscription requests, as slixmpp does by default.
"""
import json
import os
import sys
import threading

import slixmpp

client = slixmpp.ClientXMPP(sys.argv[1], "password")
client.ca_certs = sys.argv[4]
client.use_aiodns = False


def print_stanza(stanza):
    print(str(stanza).replace("\n", "&#10;"), flush=True)
    return stanza


def read_commands():
    for line in sys.stdin:
        method, *arguments = json.loads(line)
        client.loop.call_soon_threadsafe(getattr(client, method), *arguments)
    os._exit(0)


async def start_session(_):
    client.add_filter("in", print_stanza)
    client.send_presence()
    await client.get_roster()
    print("signed in", flush=True)


client.add_event_handler("session_start", start_session)
client.connect((sys.argv[2], int(sys.argv[3])))
threading.Thread(target=read_commands, daemon=True).start()
client.loop.run_forever()
