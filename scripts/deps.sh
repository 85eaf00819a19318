#!/usr/bin/env bash
# Usage: deps.sh [compare | encoders | identity | messaging | operations | sip | soak]
#
# Installs the apt and npm packages that the tests need, and returns quickly if
# they are present. `make run`, `make build` and `make check` need none of them.
# `compare` installs the servers for `make compare` instead; `soak` adds the
# packages for `make soak`; `encoders` adds the WHIP publishers of that suite.
set -euo pipefail
cd "$(dirname "$0")/.."

apt_packages=(
  gcc libc6-dev           # race detector
  chromium                # browser tests
  chromium-headless-shell # the same engine without browser UI, at a fraction of the CPU time per page
  firefox-esr             # second browser engine
  fonts-noto-cjk          # Japanese text in screenshots
  fonts-noto-color-emoji # reactions in screenshots
  iproute2 iptables       # network namespaces, veth, firewalls
  tshark                  # packet captures
  clang-19 llvm-19        # eBPF programs (make generate)
  libbpf-dev              # eBPF headers
  ffmpeg                  # encodes test media and checks recordings
  postgresql              # second database engine; tests start their own servers
  libnss3-tools           # adds a certificate authority to a Firefox profile
  softhsm2                # software HSM for the key service
  coturn                  # TURN client for interoperability tests, server for the benchmark's tests
  libsrtp2-dev            # reference implementation for the double SRTP transform
  nginx                   # reverse proxy in front of the appliance
  simple-whip-client      # GStreamer WHIP publisher
  baresip-core            # SIP softphone
  spin                    # model checker for the takeover protocol
)

if [ "${1:-}" = compare ]; then
  apt_packages=(
    janus      # SFU for comparison
    coturn     # TURN server for comparison
    iproute2   # network namespaces
  )
fi

if [ "${1:-}" = operations ]; then
  apt_packages+=(caddy) # reverse proxy recipe
  [ -d .tools/redocly/node_modules ] || npm install --prefix .tools/redocly --no-audit --no-fund @redocly/cli@2.83.0 # OpenAPI linter
  apt_packages+=(prometheus) # alert rules and dashboard
  apt_packages+=(pgbouncer rsyslog rsyslog-gnutls) # connection pooler, receiver of the audit log
  apt_packages+=(debootstrap systemd-container skopeo openssh-client zsh fish) # the files of `make dist`
  [ -x .tools/helm/bin/helm ] || micromamba create -q -y -p "$PWD/.tools/helm" -c conda-forge kubernetes-helm ||
    echo "deps: helm needs micromamba and conda-forge; its tests are skipped" >&2
  [ -x .tools/seaweedfs/bin/weed ] || micromamba create -q -y -p "$PWD/.tools/seaweedfs" -c conda-forge seaweedfs ||
    echo "deps: SeaweedFS needs micromamba and conda-forge; its tests are skipped" >&2
fi

if [ "${1:-}" = identity ]; then
  apt_packages+=(slapd ldap-utils)                                # LDAP directory
  apt_packages+=(simplesamlphp php-cli php-xml php-mbstring)      # SAML identity provider
  apt_packages+=(oathtool zbar-tools)                             # TOTP codes and their QR codes
fi

if [ "${1:-}" = messaging ]; then
  apt_packages+=(sqlite3) # backdates messages
  apt_packages+=(poppler-utils libreoffice-writer) # document previews
  [ -x .tools/seaweedfs/bin/weed ] || micromamba create -q -y -p "$PWD/.tools/seaweedfs" -c conda-forge seaweedfs ||
    echo "deps: SeaweedFS needs micromamba and conda-forge; the tests with S3 are skipped" >&2
fi

if [ "${1:-}" = sip ]; then
  apt_packages+=(kamailio kamailio-tls-modules linphone-cli sip-tester) # a carrier, a second softphone, sipp
fi

if [ "${1:-}" = soak ]; then
  apt_packages+=(patroni etcd-server) # automatic PostgreSQL failover
fi

if [ "${1:-}" = encoders ]; then
  apt_packages+=(python3-aiortc gstreamer1.0-plugins-ugly) # the latter for x264enc
  # Debian's ffmpeg has no WHIP muxer.
  for version in 8 9; do
    [ ! -x ".tools/ffmpeg$version/bin/ffmpeg" ] || continue
    micromamba create -q -y -p "$PWD/.tools/ffmpeg$version" -c conda-forge "ffmpeg=$version" ||
      echo "deps: ffmpeg $version needs micromamba and conda-forge; its tests are skipped" >&2
  done
fi

installed() { [ "$(dpkg-query -W -f='${Status}' "$1" 2>/dev/null)" = "install ok installed" ]; }

missing=()
for p in "${apt_packages[@]}"; do
  installed "$p" || missing+=("$p")
done
# Any installation of Node.js is accepted, not only the apt package.
if [ "${1:-}" != compare ]; then
  command -v node >/dev/null || missing+=(nodejs)
  command -v npm >/dev/null || missing+=(npm)
fi

if [ ${#missing[@]} -gt 0 ]; then
  if [ "$(id -u)" != 0 ]; then
    echo "deps: missing: ${missing[*]}" >&2
    echo "deps: run as root: apt-get install -y ${missing[*]}" >&2
    exit 1
  fi
  export DEBIAN_FRONTEND=noninteractive
  made=() # temporary files
  trap 'rm -f "${made[@]}"' EXIT
  # Keep the package from creating a database cluster and starting it as a service.
  quiet=/etc/postgresql-common/createcluster.d/sotto-tests.conf
  if [[ " ${missing[*]} " == *" postgresql "* && ! -e $quiet ]]; then
    mkdir -p "${quiet%/*}"
    echo 'create_main_cluster = false' > "$quiet"
    made+=("$quiet")
  fi
  apt-get -o DPkg::Lock::Timeout=500 update -q
  # Keep packages such as coturn from starting their services (Debian policy §9.3.3.2).
  if [ ! -e /usr/sbin/policy-rc.d ]; then
    made+=(/usr/sbin/policy-rc.d)
    printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
    chmod +x /usr/sbin/policy-rc.d
  fi
  apt-get -o DPkg::Lock::Timeout=500 install -q -y --no-install-recommends "${missing[@]}"
fi

if [ "${1:-}" = compare ]; then
  exit 0
fi

# A minimal system of this machine's Debian release, on which the package is installed.
if [ "${1:-}" = operations ] && [ ! -d .tools/debian ]; then
  release=$(. /etc/os-release && echo "$VERSION_CODENAME")
  mirror=$(apt-get indextargets --format '$(REPO_URI)' "Release: $release" | sed -n 1p)
  rm -rf .tools/debian.new
  mkdir -p .tools
  debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,ca-certificates "$release" .tools/debian.new $mirror >/dev/null &&
    mv .tools/debian.new .tools/debian || echo "deps: debootstrap failed; the tests of the package are skipped" >&2
fi

major=$(node -p 'process.versions.node.split(".")[0]')
if [ "$major" -lt 20 ]; then
  echo "deps: node $major is too old to build the web client: 20 or later is needed" >&2
  exit 1
fi

# Run npm ci only if the lock file has changed since the last installation.
for dir in web web/e2e; do
  [ -f "$dir/package-lock.json" ] || continue
  stamp=$dir/node_modules/.sotto-lock
  if ! cmp -s "$dir/package-lock.json" "$stamp"; then
    npm --prefix "$dir" ci --no-audit --no-fund
    mkdir -p "$dir/node_modules"
    cp "$dir/package-lock.json" "$stamp"
  fi
done
echo "deps: all installed"
