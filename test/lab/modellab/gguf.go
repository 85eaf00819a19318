// Package modellab makes a mock language model that real inference servers can load.
package modellab

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	width     = 64 // of an embedding
	alignment = 32
	endToken  = 2

	typeUint32, typeInt32, typeFloat32, typeString, typeArray uint32 = 4, 5, 6, 8, 9

	tokenNormal, tokenUnknown, tokenControl, tokenByte int32 = 1, 2, 3, 6
)

// BuildModel returns a GGUF file of a Llama model that gives one answer to every prompt. The answer
// is a single token. The only layer is zero, so each token depends on the previous one alone.
func BuildModel(answer string) []byte {
	tokens, kinds := []string{"<unk>", "<s>", "</s>"}, []int32{tokenUnknown, tokenControl, tokenControl}
	for b := range 256 {
		tokens, kinds = append(tokens, fmt.Sprintf("<0x%02X>", b)), append(kinds, tokenByte)
	}
	tokens, kinds = append(tokens, "▁", strings.ReplaceAll(answer, " ", "▁")), append(kinds, tokenNormal, tokenNormal)
	count, tensors := uint64(len(tokens)), buildTensors(len(tokens))
	metadata := [][]any{
		{"general.architecture", typeString, "llama"},
		{"general.file_type", typeUint32, uint32(0)},
		{"llama.context_length", typeUint32, uint32(4096)},
		{"llama.embedding_length", typeUint32, uint32(width)},
		{"llama.feed_forward_length", typeUint32, uint32(width)},
		{"llama.block_count", typeUint32, uint32(1)},
		{"llama.attention.head_count", typeUint32, uint32(1)},
		{"llama.attention.layer_norm_rms_epsilon", typeFloat32, float32(1e-5)},
		{"tokenizer.chat_template", typeString, "{% for m in messages %}{{ m.role }}: {{ m.content }}\n{% endfor %}{% if add_generation_prompt %}assistant: {% endif %}"},
		{"tokenizer.ggml.model", typeString, "llama"},
		{"tokenizer.ggml.eos_token_id", typeUint32, uint32(endToken)},
		{"tokenizer.ggml.tokens", typeArray, typeString, count, tokens},
		{"tokenizer.ggml.token_type", typeArray, typeInt32, count, kinds},
		{"tokenizer.ggml.scores", typeArray, typeFloat32, count, make([]float32, count)},
	}
	var file, data bytes.Buffer
	writeValues(&file, []byte("GGUF"), uint32(3), uint64(len(tensors)), uint64(len(metadata)))
	writeValues(&file, slices.Concat(metadata...)...)
	for _, name := range slices.Sorted(maps.Keys(tensors)) {
		writeValues(&file, name+".weight", uint32(2), uint64(width), uint64(len(tensors[name])), uint32(0), uint64(data.Len()))
		writeValues(&data, tensors[name])
	}
	return slices.Concat(file.Bytes(), make([]byte, -file.Len()&(alignment-1)), data.Bytes())
}

// buildTensors maps the last token to the end token, and all others to the last.
func buildTensors(tokens int) map[string][][width]float32 {
	input, output := slices.Repeat([][width]float32{{1}}, tokens), make([][width]float32, tokens)
	input[tokens-1], output[tokens-1], output[endToken] = [width]float32{0, 1}, [width]float32{10}, [width]float32{0, 10}
	norm := [][width]float32{{1, 1}}
	tensors := map[string][][width]float32{"token_embd": input, "output": output, "output_norm": norm, "blk.0.attn_norm": norm, "blk.0.ffn_norm": norm}
	for _, name := range []string{"attn_q", "attn_k", "attn_v", "attn_output", "ffn_gate", "ffn_up", "ffn_down"} {
		tensors["blk.0."+name] = make([][width]float32, width)
	}
	return tensors
}

func writeValues(out *bytes.Buffer, values ...any) {
	for _, value := range values {
		switch value := value.(type) {
		case string:
			writeValues(out, uint64(len(value)), []byte(value))
		case []string:
			for _, text := range value {
				writeValues(out, text)
			}
		default:
			_ = binary.Write(out, binary.LittleEndian, value) // all other types have a fixed size
		}
	}
}
