#!/usr/bin/env bash
# Usage: deps.sh [ci | compare | SUITE...]
#
# Installs the tools that internal/lab/suite/tools.txt lists, and returns quickly
# if they are present: those of `make ci`, or those of all tests outside suites
# and of the named suites, or only the servers for `make compare`. `make run`,
# `make build` and `make test` need none of them.
set -euo pipefail
cd "$(dirname "$0")/.."

suite=${*:-base}
case $suite in
  ci | compare) wanted=$suite ;;
  *) wanted="ci|base|${suite// /|}" ;;
esac
rows=$(awk -v wanted="(^|,)($wanted)(,|\$)" '/^[^#]/ && $2 ~ wanted { print $1, $3, $4 }' internal/lab/suite/tools.txt)
mapfile -t apt_packages < <(sed -nE 's/^\S+ apt:(\S+).*/\1/p' <<<"$rows" | tr , '\n' | sort -u)

installed() { [ "$(dpkg-query -W -f='${Status}' "$1" 2>/dev/null)" = "install ok installed" ]; }

missing=()
for p in "${apt_packages[@]}"; do
  installed "$p" || missing+=("$p")
done
# Any installation of Node.js is accepted, not only the apt package.
if [ "$suite" != compare ]; then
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

[ "$suite" != compare ] || exit 0

# bootstrap_debian DIR installs a minimal system of this machine's Debian release.
bootstrap_debian() {
  local release mirror
  release=$(. /etc/os-release && echo "$VERSION_CODENAME")
  mirror=$(apt-get indextargets --format '$(REPO_URI)' "Release: $release" | sed -n 1p)
  rm -rf "$1.new"
  debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,ca-certificates "$release" "$1.new" $mirror >/dev/null &&
    mv "$1.new" "$1"
}

# Tools that do not come from apt go into .tools. A failure here affects only their own tests.
mkdir -p .tools
while read -r -u 3 name source path; do
  [ ! -e "$path" ] || continue
  case $source in
    conda:*) micromamba create -q -y -p "$PWD/${path%/bin/*}" -c conda-forge "${source#conda:}" ;;
    npm:*) npm install --prefix "${path%/node_modules/*}" --no-audit --no-fund "${source#npm:}" ;;
    debootstrap) bootstrap_debian "$path" ;;
  esac || echo "deps: cannot install $name ($source); its tests are skipped, or fail with CI=true" >&2
done 3<<<"$rows"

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
    npm --prefix "$dir" ci --prefer-offline --no-audit --no-fund
    mkdir -p "$dir/node_modules"
    cp "$dir/package-lock.json" "$stamp"
  fi
done
echo "deps: done"
