package main

import (
	"bytes"
	"encoding/xml"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/bench/sfu"
)

// Rows N8 and N9.
func TestGallerySummaryAndChart(t *testing.T) {
	tab := &table{options: options{servers: servers}, privileged: true, mediasoupVersion: "3.32.2", cells: map[cell][]*sfu.Result{}}
	tab.machine.CPU = "A <&> B"
	for server, r := range map[string]sfu.Result{
		target.Sotto:     {ServerCPUNSPerPacket: 10_000, ServerCPURatio: 0.3, FrameCompletionP50: 0.002, FrameCompletionP99: 0.004},
		protected:        {ServerCPUNSPerPacket: 11_000, StandbyCPURatio: 0.05},
		target.Mediasoup: {ServerCPUNSPerPacket: 25_000, BusiestThreadRatio: 0.95},
	} {
		r.ForwardedRatio, r.FinalRSS = 1, 90e6
		tab.cells[cell{gallery.name, server}] = []*sfu.Result{&r}
	}
	var out bytes.Buffer
	tab.printSummary(&out, gallery)
	for _, want := range []string{
		"| Sotto, kernel path | 10.0 | 0.40 | 0.30 | 2.00 / 4.00 | 0.00 | 100.0 | 90 |\n",
		"standby | 11.0 | 0.44 | 0.00 | not measured |", "| mediasoup 3.32.2 † | 25.0 | 1.00 |", "1.10 times", "0.05 cores", suspectNote,
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing:\n%s", want, &out)
		}
	}

	tab.scenarios = []string{gallery.name}
	page := tab.page()
	if peer := page.Tables[0].Rows[0][1+slices.Index(servers, target.Mediasoup)]; peer.Text != "25.0 †" || peer.Small != "×2.50" || !strings.Contains(page.Lead, "†") || len(page.Figures) > 0 {
		t.Errorf("the report hides the saturated server: %+v, %q, %v", peer, page.Lead, page.Figures)
	}

	var chart struct {
		Texts []string `xml:"text"`
		Rects []struct {
			Width float64 `xml:"width,attr"`
		} `xml:"rect"`
	}
	if err := xml.Unmarshal(tab.drawChart(gallery), &chart); err != nil {
		t.Fatal(err)
	}
	if bars := chart.Rects[1:]; len(bars) != 8 || bars[0].Width/bars[2].Width != 0.4 {
		t.Errorf("bars: %v", bars)
	}
	if !slices.Contains(chart.Texts, "mediasoup 3.32.2 †") || !slices.Contains(chart.Texts, suspectNote) {
		t.Errorf("the saturated server is not marked: %q", chart.Texts)
	}
}

func TestWarnings(t *testing.T) {
	for _, c := range []struct {
		server, want string
		change       func(*sfu.Result)
	}{
		{target.Sotto, "", func(r *sfu.Result) { r.KernelRatio = 0.99 }},
		{target.Sotto, "only 50 % of the packets took the kernel path", func(r *sfu.Result) { r.KernelRatio = 0.5 }},
		{sockets, "other work used 25 % of the machine", func(r *sfu.Result) { r.OthersCPURatio = 0.5 }},
		{sockets, "50 % of the packets took the kernel path", func(r *sfu.Result) { r.KernelRatio = 0.5 }},
		{target.Mediasoup, "only 98.5 % of the packets were delivered", func(r *sfu.Result) { r.ForwardedRatio = 0.985 }},
		{target.Mediasoup, "the server was saturated: one thread used 95 % of a core", func(r *sfu.Result) { r.BusiestThreadRatio = 0.95 }},
		{target.Mediasoup, "the machine was saturated: its cores were 95 % busy", func(r *sfu.Result) { r.LoadCPURatio = 0.9 }},
	} {
		r := &sfu.Result{PacketsSent: 1, LoadReachedRatio: 1, ForwardedRatio: 1, ServerCPURatio: 1}
		r.Machine.Cores = 2
		c.change(r)
		if got := strings.Join((&table{privileged: true}).listWarnings(c.server, r), "; "); got != c.want {
			t.Errorf("%s: %q, want %q", c.server, got, c.want)
		}
	}
}

func TestWithoutRootOrMediasoup(t *testing.T) {
	tab := &table{options: options{servers: []string{target.Sotto, sockets, target.Mediasoup}, mediasoup: "absent.js"}}
	tab.selectServers(t.Context(), errors.New("needs root"))
	if !slices.Equal(tab.servers, []string{target.Sotto}) || tab.nameServer(target.Sotto) != "Sotto, sockets" || slices.Contains(tab.arguments(gallery, target.Sotto), "-veth") {
		t.Errorf("%v run as %q with %v", tab.servers, tab.nameServer(target.Sotto), tab.arguments(gallery, target.Sotto))
	}
	if said := strings.Join(tab.remarks(), "\n"); !strings.Contains(said, "kernel path is not measured") || !strings.Contains(said, "scripts/deps.sh compare") {
		t.Errorf("remarks: %s", said)
	}
}

func TestVariantsDifferInOneFlag(t *testing.T) {
	tab := &table{privileged: true}
	for server, flag := range map[string]string{sockets: "-unprivileged", protected: "-protected"} {
		plain := tab.arguments(gallery, target.Sotto)
		if diff := cmp.Diff(slices.Insert(plain, len(plain)-1, flag), tab.arguments(gallery, server)); diff != "" {
			t.Error(diff)
		}
	}
}
