#!/usr/bin/env bash
# Usage: deps.sh [ci | compare | SUITE...]
#
# Installs the tools that test/lab/suite/tools.txt lists, and returns quickly
# if they are present: those of `make ci`, or those of all tests outside suites
# and of the named suites, or only the servers for `make compare`. `make run`,
# `make build` and `make test` need none of them. Install Node.js yourself first.
set -euo pipefail
cd "$(dirname "$0")/.."

node_version=$(node --version 2>/dev/null) || node_version=none
if ! [[ $node_version =~ ^v([0-9]+) && ${BASH_REMATCH[1]} -ge 26 ]] || ! command -v npm >/dev/null; then
  echo "deps: Node.js 26 or later and npm must be in PATH (found Node.js: $node_version)" >&2
  echo "deps: install them from https://nodejs.org/en/download; Debian's nodejs is too old" >&2
  exit 1
fi

suite=${*:-base}
case $suite in
  ci | compare) wanted=$suite ;;
  *) wanted="ci|base|${suite// /|}" ;;
esac
rows=$(awk -v wanted="(^|,)($wanted)(,|\$)" '/^[^#]/ && $2 ~ wanted { print $1, $3, $4 }' test/lab/suite/tools.txt)
mapfile -t apt_packages < <(sed -nE 's/^\S+ apt:(\S+).*/\1/p' <<<"$rows" | tr , '\n' | sort -u)

installed() { [ "$(dpkg-query -W -f='${Status}' "$1" 2>/dev/null)" = "install ok installed" ]; }

missing=()
for p in "${apt_packages[@]}"; do
  installed "$p" || missing+=("$p")
done

if [ ${#missing[@]} -gt 0 ] && [ "$(id -u)" != 0 ]; then
  echo "deps: missing: ${missing[*]}" >&2
  echo "deps: run as root: apt-get install -y ${missing[*]}" >&2
  [ "$suite" = compare ] || exit 1 # mediasoup needs no root
elif [ ${#missing[@]} -gt 0 ]; then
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
  # Without a configuration, the system's Postfix does not start at boot either.
  if [[ " ${missing[*]} " == *" postfix "* ]]; then
    debconf-set-selections <<<'postfix postfix/main_mailer_type select No configuration'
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

# install_npm_packages DIR runs npm ci if the lock file has changed since the last installation.
install_npm_packages() {
  local stamp=$1/node_modules/.sotto-lock
  if [ -f "$1/package-lock.json" ] && ! cmp -s "$1/package-lock.json" "$stamp"; then
    npm --prefix "$1" ci --no-audit --no-fund
    mkdir -p "$1/node_modules"
    cp "$1/package-lock.json" "$stamp"
  fi
}

if [ "$suite" = compare ]; then
  install_npm_packages bench/mediasoup
  # mediasoup's install script downloads or builds a worker, unless MEDIASOUP_WORKER_BIN is set.
  node bench/mediasoup/server.ts --check &>/dev/null ||
    npm --prefix bench/mediasoup rebuild --ignore-scripts=false mediasoup
  exit 0
fi

# bootstrap_debian DIR RELEASE[,PACKAGES] installs a minimal system from this machine's mirror. The
# packages stay in its var/cache/apt/archives, from which a test upgrades an earlier release.
bootstrap_debian() {
  local release=${2%%,*} mirror
  mirror=$(apt-get indextargets --format '$(REPO_URI)' "Release: $(. /etc/os-release && echo "$VERSION_CODENAME")" 'Origin: Debian' | sed -n 1p)
  rm -rf "$1.new"
  debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,ca-certificates"${2#"$release"}" "$release" "$1.new" $mirror >/dev/null &&
    mv "$1.new" "$1"
}

# Tools that do not come from apt go into .tools. A failure here affects only their own tests.
mkdir -p .tools
while read -r -u 3 name source path; do
  [ ! -e "$path" ] || continue
  case $source in
    conda:*) micromamba create -q -y -p "$PWD/${path%/bin/*}" -c conda-forge "${source#conda:}" ;;
    npm:*) npm install --prefix "${path%/node_modules/*}" --no-audit --no-fund "${source#npm:}" ;;
    script:*) "scripts/${source#script:}" "$path" ;;
    debootstrap:*) bootstrap_debian "$path" "${source#debootstrap:}" ;;
  esac || echo "deps: cannot install $name ($source); its tests are skipped, or fail with CI=true" >&2
done 3<<<"$rows"

install_npm_packages web
install_npm_packages web/e2e
install_npm_packages bench/mediasoup
echo "deps: done"
