#!/usr/bin/env bash
# Makes the SIP gateway's prompts, as wideband Ogg Opus files, from the columns of
# feature/sip/prompt/prompts.tsv: name, English, Japanese, and the Asterisk recordings that
# say the English text. Text without a recording is synthesized; audio/CREDITS names the voices.
# With arguments, it makes only the prompts of those names.
#
# Needs the Debian packages ffmpeg, asterisk-core-sounds-en-g722, festival, festvox-us-slt-hts,
# open-jtalk, open-jtalk-mecab-naist-jdic and, from contrib, hts-voice-nitech-jp-atr503-m001.
set -euo pipefail
cd "$(dirname "$0")/../feature/sip/prompt"

voice=${JAPANESE_VOICE:-/usr/share/hts-voice/nitech-jp-atr503-m001/nitech_jp_atr503_m001.htsvoice}
sounds=/usr/share/asterisk/sounds/en_US_f_Allison
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# encode OUTPUT INPUT... trims the silence around each input, joins them, and sets the level to
# -20 dBFS RMS.
encode() {
  local output=$1 input mean
  local trim=silenceremove=start_periods=1:start_threshold=-50dB:start_silence=0.06
  local pcm=(-f s16le -ar 16000 -ac 1)
  for input in "${@:2}"; do
    ffmpeg -nostdin -v error -i "$input" -af "highpass=f=100,$trim,areverse,$trim,areverse" "${pcm[@]}" -
  done >"$work/joined"
  mean=$(ffmpeg -nostdin "${pcm[@]}" -i "$work/joined" -af volumedetect -f null - 2>&1 | sed -nE 's/.*mean_volume: (.*) dB/\1/p')
  ffmpeg -nostdin -v error -y "${pcm[@]}" -i "$work/joined" -af "volume=$(awk "BEGIN { print -20 - ($mean) }")dB" \
    -c:a libopus -b:a 28k -application voip -bitexact "$output"
}

mkdir -p audio/en audio/ja
while IFS=$'\t' read -r name english japanese recordings; do
  [[ $# -eq 0 || " $* " == *" $name "* ]] || continue
  inputs=()
  for recording in $recordings; do inputs+=("$sounds/$recording.g722"); done
  if [[ -z $recordings ]]; then
    text2wave -eval '(voice_cmu_us_slt_arctic_hts)' -o "$work/speech.wav" <<<"$english"
    inputs=("$work/speech.wav")
  fi
  encode "audio/en/$name.opus" "${inputs[@]}"
  open_jtalk -x /var/lib/mecab/dic/open-jtalk/naist-jdic -m "$voice" -r 1.05 -g -6 -ow "$work/speech.wav" <<<"$japanese"
  encode "audio/ja/$name.opus" "$work/speech.wav"
done <prompts.tsv
