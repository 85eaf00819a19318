#!/bin/sh
# Usage: postfix.sh DIR STARTTLS_ADDRESS TLS_ADDRESS [MORE_OF_MAIN_CF]
#
# Runs a Postfix instance of its own, as root, until SIGTERM. It delivers mail for example.org to
# DIR/mail/new, rejects unknown@example.org, and sends nothing to other hosts. Both addresses require
# TLS, under the CA DIR/ca.pem, and the user sotto or alerts with the password "smtp secret".
set -eu
PATH=$PATH:/usr/sbin
dir=$1
cd "$dir"
chmod 755 .
umask 022
mkdir -p etc/sasl queue
install -d -o nobody mail mail/new
install -d -o postfix data

if [ ! -e ca.pem ]; then
  request="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
  $request -subj /CN=CA -keyout ca-key.pem -out ca.pem 2>/dev/null
  $request -subj /CN=localhost -CA ca.pem -CAkey ca-key.pem -keyout key.pem -out cert.pem \
    -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -addext basicConstraints=CA:FALSE 2>/dev/null
  for user in sotto alerts; do
    printf 'smtp secret' | saslpasswd2 -p -c -f "$dir/sasldb" -u example.org $user
  done
  chown postfix sasldb
fi

cat >etc/sasl/smtpd.conf <<END
pwcheck_method: auxprop
auxprop_plugin: sasldb
sasldb_path: $dir/sasldb
mech_list: PLAIN
END
sed s/PLAIN/LOGIN/ etc/sasl/smtpd.conf >etc/sasl/login.conf

cat >etc/main.cf <<END
compatibility_level = 3.6
queue_directory = $dir/queue
data_directory = $dir/data
maillog_file = $dir/log
maillog_file_prefixes = $dir
myhostname = smtp.example.org
mydestination =
inet_protocols = ipv4
alias_maps =
local_recipient_maps =
default_transport = error:local delivery only
virtual_mailbox_domains = example.org
virtual_mailbox_base = $dir
virtual_mailbox_maps = static:mail/
virtual_uid_maps = static:$(id -u nobody)
virtual_gid_maps = static:$(id -g nobody)
in_flow_delay = 0
smtpd_peername_lookup = no
smtpd_tls_chain_files = $dir/key.pem, $dir/cert.pem
smtpd_tls_security_level = encrypt
smtpd_sasl_auth_enable = yes
smtpd_sasl_local_domain = example.org
cyrus_sasl_config_path = $dir/etc/sasl
smtpd_relay_restrictions = reject_unauth_destination
smtpd_recipient_restrictions = check_recipient_access inline:{{unknown@example.org = 550 5.1.1 no such user}},
  permit_sasl_authenticated, reject
${4:-}
END

cat >etc/master.cf <<END
$2       inet n - n - - smtpd
$3       inet n - n - - smtpd -o smtpd_tls_wrappermode=yes -o smtpd_sasl_path=login
cleanup  unix n - n - 0 cleanup
qmgr     unix n - n 300 1 qmgr
tlsmgr   unix - - n - 1 tlsmgr
rewrite  unix - - n - - trivial-rewrite
bounce   unix - - n - 0 bounce
defer    unix - - n - 0 bounce
trace    unix - - n - 0 bounce
verify   unix - - n - 1 verify
scache   unix - - n - 1 scache
smtp     unix - - n - - smtp
lmtp     unix - - n - - lmtp
error    unix - - n - - error
virtual  unix - n n - - virtual
anvil    unix - - n - 1 anvil
proxymap unix - - n - - proxymap
postlog  unix-dgram n - n - 1 postlogd
END

touch -d '1 minute ago' etc/*.cf # Postfix waits until a changed file has settled
(cd queue && mkdir -p pid && install -d -o postfix -m 700 active bounce corrupt defer deferred flush hold incoming private public)
exec "$(postconf -dh daemon_directory)/master" -c "$dir/etc"
