#!/usr/bin/env bash
# Usage: chains.sh DIR. Writes one directory per case, with root.pem and chain.pem (leaf first).
# `go test ./kms/channel -run TestBrowserChains -write-chains` runs it and writes chains.json.
cd "$1" || exit 1
exec 2>/dev/null
key() { case $1 in rsa) openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048;; rsa*) openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:${1#rsa};; ed) openssl genpkey -algorithm ed25519;; *) openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:$1;; esac; }
CA='basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign'
LEAF='basicConstraints=critical,CA:FALSE\nkeyUsage=critical,digitalSignature\nextendedKeyUsage=serverAuth,clientAuth\nsubjectAltName=DNS:example.org'
one() { # name cakey leafkey digest rootext intext leafext days
 mkdir -p $1; ( cd $1; key $2 >r.key; key $2 >i.key; key $3 >l.key
 openssl req -new -key r.key -subj /O=Ex/CN=root | openssl x509 -req -key r.key $4 -days 3000 -extfile <(printf "$5") >root.pem
 openssl req -new -key i.key -subj /O=Ex/CN=int | openssl x509 -req -CA root.pem -CAkey r.key $4 -days ${8:-2000} -extfile <(printf "$6") >i.pem
 openssl req -new -key l.key -subj /O=Ex/CN=example.org | openssl x509 -req -CA i.pem -CAkey i.key $4 -days 365 -extfile <(printf "$7") >l.pem
 cat l.pem i.pem >chain.pem; rm -f r.key i.key ) }
one rsa-sha256 rsa rsa -sha256 "$CA" "$CA" "$LEAF"
one p384-sha384 P-384 P-256 -sha384 "$CA" "$CA,digitalSignature\nextendedKeyUsage=serverAuth" "$LEAF"
one ed25519 ed ed "" "$CA" "$CA" "$LEAF"
one rsa-sha384 rsa P-256 -sha384 "$CA" "$CA" "$LEAF"
one rsa-sha512 rsa P-256 -sha512 "$CA" "$CA" "$LEAF"
one rsa-pss rsa P-256 "-sha256 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:32" "$CA" "$CA" "$LEAF"
one p384-sha512 P-384 P-256 -sha512 "$CA" "$CA" "$LEAF"
one p521 P-521 P-256 -sha512 "$CA" "$CA" "$LEAF"
one sha1 rsa P-256 -sha1 "$CA" "$CA" "$LEAF"
one rsa512-ca rsa512 P-256 -sha256 "$CA" "$CA" "$LEAF"
one int-not-ca P-256 P-256 -sha256 "$CA" "basicConstraints=CA:FALSE" "$LEAF"
one int-no-certsign P-256 P-256 -sha256 "$CA" "basicConstraints=critical,CA:TRUE\nkeyUsage=digitalSignature" "$LEAF"
one pathlen0-root P-256 P-256 -sha256 "basicConstraints=critical,CA:TRUE,pathlen:0" "$CA" "$LEAF"
one pathlen0-int P-256 P-256 -sha256 "$CA" "basicConstraints=critical,CA:TRUE,pathlen:0" "$LEAF"
one int-expired P-256 P-256 -sha256 "$CA" "$CA" "$LEAF" -1
one int-eku-client-only P-256 P-256 -sha256 "$CA" "$CA\nextendedKeyUsage=clientAuth,emailProtection" "$LEAF"
one leaf-eku-client P-256 P-256 -sha256 "$CA" "$CA" "extendedKeyUsage=clientAuth\nsubjectAltName=DNS:example.org"
one leaf-ku-encipher-only P-256 rsa -sha256 "$CA" "$CA" "keyUsage=critical,keyEncipherment\nsubjectAltName=DNS:example.org"
one leaf-unknown-critical P-256 P-256 -sha256 "$CA" "$CA" "$LEAF\n1.2.3.4=critical,DER:05:00"
one int-critical-policies P-256 P-256 -sha256 "$CA" "$CA\ncertificatePolicies=critical,2.5.29.32.0" "$LEAF"
one nc-permit P-256 P-256 -sha256 "$CA" "$CA\nnameConstraints=critical,permitted;DNS:example.org,excluded;IP:0.0.0.0/0.0.0.0" "$LEAF"
one nc-other P-256 P-256 -sha256 "$CA" "$CA\nnameConstraints=critical,permitted;DNS:example.net" "$LEAF"
one nc-excluded P-256 P-256 -sha256 "$CA\nnameConstraints=critical,excluded;DNS:org" "$CA" "$LEAF"
one nc-permit-ip P-256 P-256 -sha256 "$CA" "$CA\nnameConstraints=critical,permitted;DNS:example.org,permitted;IP:10.0.0.0/255.0.0.0" "$LEAF,IP:10.1.1.1"
one nc-dirname-ok P-256 P-256 -sha256 "$CA" "$CA\nnameConstraints=critical,permitted;DNS:example.org,permitted;dirName:d\n[d]\nO=Ex" "$LEAF"
one roots-one-p521 P-256 P-256 -sha256 "$CA" "$CA" "$LEAF"; cat p521/root.pem >> roots-one-p521/root.pem
# a cross-certificate that has no trusted issuer precedes the right intermediate
one cross-first P-256 P-256 -sha256 "$CA" "$CA" "$LEAF"; ( cd cross-first; key P-256 >o.key
 openssl req -new -key o.key -subj /CN=old | openssl x509 -req -key o.key -days 3000 -extfile <(printf "$CA") >o.pem
 openssl x509 -in i.pem -CA o.pem -CAkey o.key -days 2000 -clrext -extfile <(printf "$CA") >x.pem; cat l.pem x.pem i.pem >chain.pem; rm o.key )

ec() { one "$1" P-256 P-256 -sha256 "$CA$2" "$CA$3" "$LEAF$4"; } # name and additions to the three extension lists
one rsa1023-ca rsa1023 P-256 -sha256 "$CA" "$CA" "$LEAF"
one rsa1024-ca rsa1024 P-256 -sha256 "$CA" "$CA" "$LEAF"
one sha224 P-256 P-256 -sha224 "$CA" "$CA" "$LEAF"
one rsa-pss-sha512 rsa P-256 "-sha512 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:64" "$CA" "$CA" "$LEAF"
one rsa-pss-long-salt rsa P-256 "-sha256 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:max" "$CA" "$CA" "$LEAF"
one root-no-basic-constraints P-256 P-256 -sha256 "keyUsage=keyCertSign" "$CA" "$LEAF"
ec root-eku-client-only "\nextendedKeyUsage=clientAuth"
ec int-eku-any "" "\nextendedKeyUsage=anyExtendedKeyUsage"
ec int-unknown-critical "" "\n1.2.3.4=critical,DER:05:00"
ec leaf-extension-not-der "" "" "\n1.2.3.4=DER:FF"
ec leaf-critical-crl "" "" "\ncrlDistributionPoints=critical,URI:http://example.org/crl"
ec roots-one-unknown-critical; ec root-unknown-critical "\n1.2.3.4=critical,DER:05:00"
cat root-unknown-critical/root.pem >>roots-one-unknown-critical/root.pem
ec extra-unusable-intermediate; cat int-unknown-critical/i.pem rsa512-ca/i.pem >>extra-unusable-intermediate/chain.pem
ec root-in-chain; cat root-in-chain/{l,root,i}.pem >root-in-chain/chain.pem
ec root-only-in-chain; cat root-only-in-chain/root.pem >>root-only-in-chain/chain.pem; cp root-in-chain/root.pem root-only-in-chain/
ec nc-ip-outside "" "\nnameConstraints=permitted;IP:10.0.0.0/255.0.0.0" ",IP:198.18.0.1"
ec nc-ip-other-family "" "\nnameConstraints=permitted;IP:10.0.0.0/255.0.0.0" ",IP:2001:db8::1"
ec nc-ip-excluded-elsewhere "" "\nnameConstraints=excluded;IP:10.0.0.0/255.0.0.0" ",IP:198.18.0.1"
ec nc-leading-dot "" "\nnameConstraints=permitted;DNS:.example.org"
ec nc-upper-case "" "\nnameConstraints=permitted;DNS:EXAMPLE.org"
ec nc-partial-label "" "\nnameConstraints=permitted;DNS:ample.org"
ec nc-wildcard-excluded "" "\nnameConstraints=excluded;DNS:no.example.org" ",DNS:*.example.org"
ec nc-on-intermediate "\nnameConstraints=permitted;DNS:example.org" "\nsubjectAltName=DNS:ca.example.net"
ec nc-email-ok "" "\nnameConstraints=permitted;email:example.org" ",email:ann@example.org"
ec nc-email-other "" "\nnameConstraints=permitted;email:bob@example.org" ",email:ann@example.org"
ec nc-uri-ok "" "\nnameConstraints=permitted;URI:.example.org" ",URI:https://a.example.org:1/x"
ec nc-uri-no-host "" "\nnameConstraints=excluded;URI:example.net" ",URI:urn:example:x"
ec nc-dirname-not-critical "" "\nnameConstraints=permitted;DNS:example.org,permitted;dirName:d\n[d]\nO=Other"
EXPLICIT='\npolicyConstraints=critical,requireExplicitPolicy:0'
ec policy-present "" "$EXPLICIT\ncertificatePolicies=1.2.3" "\ncertificatePolicies=1.2.3"
ec policy-other "" "$EXPLICIT\ncertificatePolicies=1.2.3" "\ncertificatePolicies=1.2.4"
ec policy-mapped "" "$EXPLICIT\ncertificatePolicies=1.2.3\npolicyMappings=1.2.3:1.2.4" "\ncertificatePolicies=1.2.4"
ec policy-mapped-away "" "$EXPLICIT\ncertificatePolicies=1.2.3\npolicyMappings=1.2.3:1.2.4" "\ncertificatePolicies=1.2.3"
ec policy-any "" "$EXPLICIT\ncertificatePolicies=1.2.3" "\ncertificatePolicies=2.5.29.32.0"
ec policy-any-inhibited "" "$EXPLICIT\ncertificatePolicies=1.2.3\ninhibitAnyPolicy=0" "\ncertificatePolicies=2.5.29.32.0"
ec policy-required-after-1 "" "\npolicyConstraints=requireExplicitPolicy:1"
ec policy-required-after-2 "" "\npolicyConstraints=requireExplicitPolicy:2"
ec policy-required-by-root "$EXPLICIT"
