#!/usr/bin/env bash
# Makes certificates.json anew: chains as organisations have them, good and bad, for certificate.test.ts.
set -euo pipefail
out=$(realpath "$(dirname "$0")")/certificates.json
cd "$(mktemp -d)"
days=36500
key() { openssl genpkey "${@:2}" -out "$1.key" 2>/dev/null; }
root() { openssl req -x509 -new -key "$1.key" -subj "/CN=$1" -days $days -addext "basicConstraints=critical,CA:TRUE${2:-}" -out "$1.pem" 2>/dev/null; }
sign() { # name, issuer, hash, extensions
  openssl req -new -key "$1.key" -subj "/CN=$1" -out "$1.csr"
  printf '%b' "$4" >"$1.ext"
  openssl x509 -req -in "$1.csr" -CA "$2.pem" -CAkey "$2.key" -CAcreateserial -days $days $3 -extfile "$1.ext" -out "$1.pem" 2>/dev/null
}
p256='-algorithm EC -pkeyopt ec_paramgen_curve:P-256'
p384='-algorithm EC -pkeyopt ec_paramgen_curve:P-384'
authority='basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign\n'
server='subjectAltName=DNS:example.org\nextendedKeyUsage=serverAuth\nbasicConstraints=critical,CA:FALSE\n'

key root $p384; root root
key strict $p256; root strict ,pathlen:0
key other $p256; root other
key edroot -algorithm Ed25519; root edroot
key middle -algorithm RSA -pkeyopt rsa_keygen_bits:2048; sign middle root -sha384 "$authority"
key under $p256; sign under strict -sha256 "$authority"
key direct $p256; sign direct root -sha384 "$server"
key chained -algorithm Ed25519; sign chained middle -sha256 "$server"
key byed $p256; sign byed edroot '' "$server"
key toodeep $p256; sign toodeep under -sha256 "$server"
key byleaf $p256; sign byleaf direct -sha256 "$server"
key client $p256; sign client root -sha384 'subjectAltName=DNS:example.org\nextendedKeyUsage=clientAuth\n'
key wild $p256; sign wild root -sha384 'subjectAltName=DNS:*.org,DNS:*.example.org\n'
key strange $p256; sign strange root -sha384 'subjectAltName=DNS:example.org\n1.2.3.4=critical,DER:0500\n'
key narrow $p256; sign narrow root -sha384 "${authority}nameConstraints=critical,permitted;DNS:example.org,excluded;DNS:no.example.org,excluded;IP:0.0.0.0/0.0.0.0\n"
key inside $p256; sign inside narrow -sha256 "$server"
key outside $p256; sign outside narrow -sha256 'subjectAltName=DNS:example.org,DNS:example.com\n'
key excluded $p256; sign excluded narrow -sha256 'subjectAltName=DNS:example.org,DNS:a.no.example.org\n'
key address $p256; sign address narrow -sha256 'subjectAltName=DNS:example.org,IP:192.0.2.1\n'
key mute $p256; sign mute root -sha384 'basicConstraints=critical,CA:TRUE\nkeyUsage=critical,digitalSignature\n'
key bymute $p256; sign bymute mute -sha256 "$server"
{
  echo '{'
  for name in root strict other edroot middle under direct chained byed toodeep byleaf client wild strange narrow inside outside excluded address mute bymute; do
    echo "  \"$name\": \"$(openssl x509 -in $name.pem -outform DER | base64 -w0)\","
  done
  echo "  \"directKey\": \"$(openssl pkcs8 -topk8 -nocrypt -in direct.key -outform DER | base64 -w0)\""
  echo '}'
} >"$out"
