#!/usr/bin/env bash
# Usage: steps.sh TARGET...
#
# Runs make targets in order and prints the wall-clock and CPU time of each,
# then a summary. A failed target does not stop the later ones, except for
# deps and build, which they need.
set -uo pipefail
cd "$(dirname "$0")/.."

timing=$(mktemp)
trap 'rm -f "$timing"' EXIT
TIMEFORMAT='%0R %0U %0S'

# row NAME RESULT WALL_SECONDS CPU_SECONDS
row() { printf '%-18s %-6s %3d:%02d  (CPU %d:%02d)' "$1" "$2" $(($3 / 60)) $(($3 % 60)) $(($4 / 60)) $(($4 % 60)); }

rows=() built=() total_result=ok total_wall=0 total_cpu=0
for target in "$@"; do
  echo "== $target"
  result=ok
  { time make --no-print-directory --keep-going "${built[@]}" "$target" 2>&3 3>&-; } 3>&2 2>"$timing" || result=FAILED
  read -r wall user system <"$timing"
  total_wall=$((total_wall + wall)) total_cpu=$((total_cpu + user + system))
  rows+=("$(row "$target" $result "$wall" $((user + system)))")
  echo "== ${rows[-1]}"
  if [ $result = FAILED ]; then
    total_result=FAILED
    case $target in deps | build) break ;; esac
  elif [ "$target" = build ]; then
    built=(--assume-old=build)
  fi
done

echo "== summary (minutes:seconds)"
printf '   %s\n' "${rows[@]}" "$(row total $total_result $total_wall $total_cpu)"
[ $total_result = ok ]
