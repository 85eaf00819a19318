#!/bin/sh
# Renders public/icons from src/favicon.svg. It needs an ffmpeg with librsvg, such as Debian's.
set -eu
cd "$(dirname "$0")/.."

source=$(mktemp --suffix .svg)
trap 'rm "$source"' EXIT

render() {
	cat >"$source"
	ffmpeg -v error -y -width "$2" -height "$2" -i "$source" -pred mixed "public/icons/$1-$2.png"
}

# The system cuts out the shape, so the background fills the image and the mark keeps a margin.
fill() {
	sed 's/viewBox="[^"]*"/viewBox="-3 -3 38 38"/; s/width="32" height="32" rx="9"/x="-3" y="-3" width="38" height="38"/' src/favicon.svg
}

render icon 192 <src/favicon.svg
render icon 512 <src/favicon.svg
fill | render maskable 512
fill | render apple-touch 180
