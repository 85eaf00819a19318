#!/bin/sh
# Runs Prosody for chat.example and other.example, with the component sotto.chat.example.
# Usage: server.sh DIRECTORY ADDRESS CLIENT-PORT COMPONENT-PORT TLS-COMPONENT-PORT
set -eu
cd "$1"
if [ ! -e cert.pem ]; then
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=chat.example -keyout key.pem -out cert.pem \
		-addext "subjectAltName=DNS:chat.example,DNS:other.example,IP:$2" 2>/dev/null
	mkdir -p certs chat%2eexample/accounts other%2eexample/accounts
	for account in chat%2eexample/accounts/bob chat%2eexample/accounts/carol other%2eexample/accounts/dave; do
		echo 'return { password = "password" }' >"$account.dat"
	done
fi
cat >prosody.cfg.lua <<END
run_as_root = true
data_path = "$1"
log = { info = "*console" }
interfaces = { "$2" }
component_interfaces = { "$2" }
c2s_ports = { $3 }
component_ports = { $4 }
ssl_ports = { $5 }
ssl = { certificate = "$1/cert.pem", key = "$1/key.pem" }
authentication = "internal_plain"
modules_enabled = { "roster", "saslauth", "tls", "disco", "ping", "carbons", "blocklist", "net_multiplex" }
modules_disabled = { "s2s" }
VirtualHost "chat.example"
VirtualHost "other.example"
Component "sotto.chat.example"
	component_secret = "component-secret"
	component_conflict_resolve = "kick_old"
END
exec prosody -F --config "$1/prosody.cfg.lua"
