#!/usr/bin/env bash
# Usage: asterisk.sh DIR
#
# Unpacks Asterisk from Debian unstable with its libraries, because Debian 12 has no package of it.
# DIR/run starts it, and DIR/modules has its modules.
set -euo pipefail

out=$1.new
rm -rf --one-file-system "$out"
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
# The machine's settings say whether its mirror is a snapshot, whose indexes are never renewed.
mmdebstrap --quiet --aptopt="$(apt-config dump Acquire::Check-Valid-Until)" \
  --variant=extract --include=asterisk,asterisk-modules unstable "$out" "$mirror"
cat >"$out/run" <<'END'
#!/bin/sh
root=$(dirname "$0")
libraries=$(echo "$root"/usr/lib/*-linux-gnu)
exec "$libraries"/ld-linux*.so.? --library-path "$libraries" "$root/usr/sbin/asterisk" "$@"
END
chmod +x "$out/run"
ln -sr "$out"/usr/lib/*-linux-gnu/asterisk/modules "$out/modules"
mv "$out" "$1"
