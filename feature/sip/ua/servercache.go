package ua

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

const (
	maxCachedNames = 1024
	maxCacheBytes  = 16 << 20

	// A name that has not been looked up for idleNameAge may have moved, so requests give DNS
	// knownNameTimeout. Without known servers, those that have another destination give it newNameTimeout.
	idleNameAge      = 5 * time.Minute
	knownNameTimeout = 200 * time.Millisecond
	newNameTimeout   = time.Second
)

// serverList is the result of RFC 3263 §4 for one URI. It is immutable.
type serverList struct {
	Transport Transport `json:"transport"`
	Servers   []server  `json:"servers"`
}

type server struct {
	Host  string       `json:"host"`
	Port  uint16       `json:"port"`
	Addrs []netip.Addr `json:"addrs"`
}

func (l serverList) listDestinations(uri sipmsg.URI) (destinations []destination) {
	for _, s := range l.Servers {
		for _, addr := range s.Addrs {
			// A certificate must match the URI's domain, not the SRV target (RFC 5922 §4).
			d := destination{transport: l.Transport, addr: netip.AddrPortFrom(addr.Unmap(), s.Port), serverName: uri.Host}
			if d.addr.IsValid() && !slices.Contains(destinations, d) && len(destinations) < maxDestinations {
				destinations = append(destinations, d)
			}
		}
	}
	return destinations
}

// serverCache keeps the last known servers of each name for as long as DNS has no others (RFC 8767).
type serverCache struct {
	agent  *Agent
	saving sync.Mutex

	mu    sync.Mutex
	names map[string]*cachedName
}

// cachedName is guarded by the cache's lock.
type cachedName struct {
	known      serverList
	err        error         // of the last lookup
	done       chan struct{} // nil unless a lookup runs
	lookedUpAt time.Time
	waitUntil  time.Time
}

// refreshName starts a lookup unless one runs. The name has its result when done is closed.
func (c *serverCache) refreshName(uri sipmsg.URI) (name *cachedName, done chan struct{}) {
	done = make(chan struct{})
	if _, err := netip.ParseAddr(uri.Host); err == nil {
		known, _ := c.agent.locator.lookUpServers(c.agent.ctx, uri, serverList{}) // makes no query
		close(done)
		return &cachedName{known: known}, done
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	key := formatCacheKey(uri)
	if name = c.names[key]; name == nil {
		c.evictOldest()
		name = new(cachedName)
		c.names[key] = name
	} else if name.done != nil {
		return name, name.done
	}
	now, previous := time.Now(), name.known
	if now.Sub(name.lookedUpAt) > idleNameAge {
		if name.waitUntil = now.Add(newNameTimeout); previous.Servers != nil {
			name.waitUntil = now.Add(knownNameTimeout)
		}
	}
	name.done, name.lookedUpAt = done, now
	if !c.agent.spawn(func() { c.lookUpName(name, uri, previous) }) {
		close(done)
	}
	return name, done
}

func formatCacheKey(uri sipmsg.URI) string {
	return fmt.Sprintf("%s:%d;%s", strings.ToLower(uri.Host), uri.Port, uriTransport(uri))
}

// findName returns a copy of a name's state, and starts no lookup.
func (c *serverCache) findName(uri sipmsg.URI) cachedName {
	c.mu.Lock()
	defer c.mu.Unlock()
	if name := c.names[formatCacheKey(uri)]; name != nil {
		return *name
	}
	return cachedName{}
}

func (c *serverCache) evictOldest() {
	if len(c.names) >= maxCachedNames {
		delete(c.names, slices.MinFunc(slices.Collect(maps.Keys(c.names)), func(a, b string) int {
			return c.names[a].lookedUpAt.Compare(c.names[b].lookedUpAt)
		}))
	}
}

func (c *serverCache) lookUpName(name *cachedName, uri sipmsg.URI, previous serverList) {
	a := c.agent
	found, err := a.locator.lookUpServers(a.ctx, uri, previous)
	before, after := previous.listDestinations(uri), found.listDestinations(uri)
	if err != nil && a.ctx.Err() == nil {
		a.stats.lookupFailures.Add(1)
	}
	c.mu.Lock()
	if err != nil && name.err == nil && len(before) > 0 && a.ctx.Err() == nil {
		a.log.write(slog.LevelWarn, "DNS lookup failed, using the last known SIP servers", "host", uri.Host, "error", err)
	}
	if len(after) > 0 {
		name.known = found
	}
	close(name.done)
	name.done, name.err = nil, err
	c.mu.Unlock()
	isNew := func(d destination) bool { return !slices.Contains(before, d) }
	if len(after) > 0 && (len(after) != len(before) || slices.ContainsFunc(after, isNew)) {
		c.saveFile()
	}
}

func (c *serverCache) copyName(name *cachedName) cachedName {
	c.mu.Lock()
	defer c.mu.Unlock()
	return *name
}

func (c *serverCache) saveFile() {
	path := c.agent.cfg.ServersFile
	if path == "" {
		return
	}
	c.saving.Lock()
	defer c.saving.Unlock()
	lists := map[string]serverList{}
	c.mu.Lock()
	for key, name := range c.names {
		if name.known.Servers != nil {
			lists[key] = name.known
		}
	}
	c.mu.Unlock()
	data, _ := json.Marshal(lists) // cannot fail
	if err := atomicfile.Put(path, data, 0o600); err != nil {
		c.agent.log.write(slog.LevelWarn, "known SIP servers not saved", "error", err)
	}
}

func (c *serverCache) loadFile() {
	path := c.agent.cfg.ServersFile
	if path == "" {
		return
	}
	var lists map[string]serverList
	data, err := atomicfile.Read(path, maxCacheBytes)
	if err == nil {
		err = json.Unmarshal(data, &lists)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.agent.log.write(slog.LevelWarn, "known SIP servers not loaded", "file", path, "error", err)
		return
	}
	for key, list := range lists {
		_, demanded, _ := strings.Cut(key, ";")
		if t := list.Transport; (t == UDP || t == TCP || t == TLS) && (demanded == "" || demanded == string(t)) {
			c.names[key] = &cachedName{known: list}
		}
	}
}
