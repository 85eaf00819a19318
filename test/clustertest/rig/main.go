//go:build linux

// Command rig runs a cluster in network namespaces, and Go clients, for web/e2e/core/cluster/cluster.test.mjs. Its
// arguments are the sotto binary, TOML for all nodes, and whether they run services. It first prints a
// description of the cluster, and then answers each JSON request on standard input with one line.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/probe"
)

// timeout limits each request.
const timeout = 90 * time.Second

type request struct {
	Op, Node, Room, Name, Text string
	Args                       []string
	Audio, Video               [][]byte
}

type rig struct {
	lab     *lab.Lab
	clients map[string]*probe.Participant
}

func main() {
	if err := run(os.Args[1], os.Args[2], os.Args[3] == "true"); err != nil {
		fmt.Fprintln(os.Stderr, "rig:", err)
		os.Exit(1)
	}
}

func run(binary, config string, services bool) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cfg := lab.Config{Cluster: true, Binary: binary, Nodes: 3, Namespaces: true, NoBalancer: true, Services: services, TOML: config}
	if os.Getenv("RIG_PAIR") == "true" { // two nodes, and the database on a third machine
		cfg.Nodes, cfg.Standby = 2, true
	}
	if branch := os.Getenv("RIG_BRANCH"); branch != "" { // further TOML for the last node
		cfg.Node = map[int]lab.NodeConfig{cfg.Nodes - 1: {TOML: branch}}
	}
	cluster, err := lab.Launch(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	nodes := map[string]any{}
	for _, n := range cluster.Nodes {
		nodes[n.Name] = map[string]any{"address": n.Addr, "https": n.HTTPS(), "log": n.LogFile, "data": n.DataDir}
	}
	r := rig{lab: cluster, clients: map[string]*probe.Participant{}}
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	err = out.Encode(map[string]any{"result": map[string]any{
		"url": cluster.URL, "front": cluster.Front, "cert": cluster.CertFile, "key": cluster.KeyFile, "dir": cluster.Dir, "nodes": nodes,
	}})
	for err == nil {
		var req request
		if err = in.Decode(&req); err != nil {
			break
		}
		result, failure := r.execute(req)
		response := map[string]any{"result": result}
		if failure != nil {
			response = map[string]any{"error": failure.Error()}
		}
		err = out.Encode(response)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func (r rig) execute(req request) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	node, participant := r.lab.Node(req.Node), r.clients[req.Name]
	switch req.Op {
	case "ctl":
		return node.Ctl(ctx, req.Args...)
	case "open", "host":
		token, err := r.lab.OwnerToken()
		if err != nil {
			return nil, err
		}
		meeting, err := client.OpenUnguardedMeeting(ctx, r.lab.URL, r.lab.TLS, token)
		if req.Op == "host" {
			return meeting, err
		}
		return meeting.Room, err
	case "owner":
		owner, err := r.lab.FindOwner(ctx, req.Room)
		return fmt.Sprint(owner), err
	case "protected":
		return nil, node.WaitUntilProtected(ctx, 1)
	case "kill":
		return nil, node.Kill()
	case "power-off":
		return nil, node.PowerOff()
	case "start":
		return nil, errors.Join(node.Start(ctx), r.lab.WaitForMembers(ctx, r.lab.Nodes...))
	case "add-gateway": // from the node's next start, with its data on the cluster's database server
		database, err := r.lab.Database.Create(ctx, "sip")
		if err != nil {
			return nil, err
		}
		return nil, node.Configure(fmt.Sprintf("sip = {enabled = true, database = %q, secret_key = %q}", database, rand.Text()+rand.Text()))
	case "start-alone":
		return nil, node.Start(ctx)
	case "cut-site":
		return nil, r.lab.CutSite(node)
	case "heal-all":
		return nil, r.lab.Heal()
	case "stop-database":
		r.lab.Database.Stop()
		return nil, nil
	case "power-off-primary": // with RIG_PAIR
		return nil, r.lab.Database.Primary.PowerOff()
	case "promote":
		return nil, r.lab.Database.Promote()
	case "start-database":
		return nil, r.lab.Database.Start()
	case "heal":
		return nil, node.Heal()
	case "arrivals":
		return listAudioArrivals(participant), nil
	case "filter":
		return nil, node.Filter(req.Text)
	case "run": // a command on the node's machine
		var output []byte
		var err error
		node.Do(func() { output, err = exec.CommandContext(ctx, req.Args[0], req.Args[1:]...).CombinedOutput() })
		return string(output), err
	case "join":
		p, err := probe.Join(ctx, probe.Config{Audio: req.Audio, Video: req.Video, NoVideo: req.Video == nil, Client: client.Config{
			URL: r.lab.URL, TLS: r.lab.TLS, Room: req.Room, Name: req.Name, E2EE: client.E2EEPreferred,
		}})
		r.clients[req.Name] = p
		return nil, err
	case "cut-from-clients":
		return nil, node.CutFromClients()
	case "metric":
		metrics, err := node.Metrics(ctx)
		return metrics.Sum(req.Text), err
	case "chat":
		return participant.Chat(ctx, req.Text)
	case "state":
		return describeClient(participant), participant.Err()
	case "leave":
		return nil, errors.Join(participant.Leave(ctx), participant.Close())
	}
	return nil, fmt.Errorf("unknown operation %q", req.Op)
}

// listAudioArrivals returns when a client has received audio frames, in Unix milliseconds by sender.
func listAudioArrivals(p *probe.Participant) map[string][]int64 {
	arrivals := map[string][]int64{}
	for track, times := range p.Arrivals() {
		for _, at := range times {
			if track.Source == wire.Microphone {
				arrivals[track.Name] = append(arrivals[track.Name], at.UnixMilli())
			}
		}
	}
	return arrivals
}

// describeClient returns the state of a client in the terms that the test uses for browsers.
func describeClient(p *probe.Participant) map[string]any {
	chat, frames, alarms := []string{}, map[string]int{}, []*client.Alarm{}
	for _, line := range probe.EventsOf[*wire.ChatLine](p) {
		chat = append(chat, line.Name+": "+line.Text)
	}
	for track, times := range p.Arrivals() {
		frames[track.Name+" "+string(track.Source)] += len(times)
	}
	status := client.EncryptionOf(p.Client).Status()
	members := []map[string]string{}
	for _, m := range status.Members {
		members = append(members, map[string]string{"name": m.Name})
	}
	return map[string]any{
		"me": p.Participant(), "offers": p.Offers(), "chat": chat, "frames": frames, "plaintext": p.PlaintextFrames(),
		"encryption": map[string]any{
			"mode": status.Mode, "code": status.SecurityCode, "members": members, "alarms": append(alarms, probe.EventsOf[*client.Alarm](p)...),
		},
	}
}
