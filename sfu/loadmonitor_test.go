package sfu

import (
	"log/slog"
	"strings"
	"testing"
)

func TestOverloadEndsWhenAllVideoIsRestored(t *testing.T) {
	var out strings.Builder
	m := loadMonitor{node: &Node{log: slog.New(slog.NewTextHandler(&out, nil))}}
	var before Load
	for _, step := range []struct {
		load Load
		want string
	}{
		{Load{Overload: OverloadNone + 1, VideoReduction: 8}, "node overloaded"},
		{Load{VideoReduction: 8}, "busy shard"},
		{Load{VideoReduction: 4}, ""},
		{Load{}, "overload ended"},
		{Load{}, ""},
	} {
		out.Reset()
		m.logChange(before, step.load)
		if before = step.load; !strings.Contains(out.String(), step.want) || step.want == "" && out.Len() > 0 {
			t.Errorf("%+v: logged %q, want %q", step.load, &out, step.want)
		}
	}
}
