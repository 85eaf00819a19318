package outbox

import (
	"errors"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Two kinds of events have a special place in the queue.
const (
	// ServerStarted says that all earlier meetings are over, so no event of a meeting may pass it in either
	// direction. It ends the deferrals of the endpoints that get it.
	ServerStarted = "server.started"
	// emergencyCall goes before all other events, unless it is deferred.
	emergencyCall = "sip.emergency.call"
)

// A topic is the source of an event, such as a room, a space or a trunk. Anyone with a link or a telephone can
// cause events, so no topic may delay or displace those of another.
const (
	// maxPrompt events of a topic wait in line for an endpoint. The later ones are deferred: they keep their
	// order, and are sent when no other event is due.
	maxPrompt = 100
	// maxPerTopic bounds the disk space of a topic for one endpoint.
	maxPerTopic = 20_000
)

var (
	listBacklogs    = Domain.Query(`SELECT endpoint, count(*), max(deferred) FROM webhook_event WHERE topic = ? GROUP BY endpoint`)
	getNextDeferred = Domain.Query(`SELECT id, created, topic, body FROM webhook_event WHERE endpoint = ? AND deferred = 1 AND topic > ? ORDER BY topic, due, id LIMIT 1`)
	endDeferrals    = Domain.Query(`UPDATE webhook_event SET deferred = 0 WHERE endpoint = ? AND deferred = 1`)
	getLargestTopic = Domain.Query(`SELECT topic, count(*) FROM webhook_event WHERE endpoint = ? GROUP BY topic ORDER BY 2 DESC LIMIT 1`)
	countOfTopic    = Domain.Query(`SELECT count(*) FROM webhook_event WHERE topic = ? AND endpoint = ?`)
	deleteNewest    = Domain.Query(`DELETE FROM webhook_event WHERE endpoint = ? AND id = (
		SELECT id FROM webhook_event WHERE topic = ? AND endpoint = ? ORDER BY created DESC LIMIT 1)`)
)

type backlogKey struct{ endpoint, topic string }

// backlog describes the events of a topic that wait for an endpoint.
type backlog struct{ count, deferred int64 }

type backlogs map[backlogKey]backlog

// readBacklogs returns the backlogs of the topics of events. It runs before the transaction that writes
// them, which would otherwise conflict with every delivery.
func readBacklogs(tx *store.Tx, events []event) (backlogs, error) {
	found, seen := backlogs{}, map[string]bool{}
	for _, e := range events {
		if seen[e.topic] {
			continue
		}
		seen[e.topic] = true
		if err := store.Each(tx, listBacklogs, []any{e.topic}, func(row store.Row) (bool, error) {
			key, b := backlogKey{topic: e.topic}, backlog{}
			err := row.Scan(&key.endpoint, &b.count, &b.deferred)
			found[key] = b
			return true, err
		}); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// addEvent writes an event to the queue of an endpoint, and reports false if its topic is at its limit.
// A nil map defers nothing.
func (all backlogs) addEvent(tx *store.Tx, endpoint string, e event) (added bool, err error) {
	key := backlogKey{endpoint, e.topic}
	b := all[key]
	if b.count >= maxPerTopic {
		return false, nil
	}
	if b.count++; b.count > maxPrompt {
		b.deferred = 1
	}
	if all != nil {
		all[key] = b
	}
	var urgent int64
	if e.kind == emergencyCall && b.deferred == 0 {
		urgent = 1
	}
	_, err = tx.Exec(insertEvent, endpoint, e.id, e.created, e.created, e.body, e.topic, b.deferred, urgent)
	if err == nil && e.kind == ServerStarted {
		_, err = tx.Exec(endDeferrals, endpoint)
	}
	return true, err
}

func (all backlogs) hasDeferred() bool {
	for _, b := range all {
		if b.deferred != 0 {
			return true
		}
	}
	return false
}

// findDeferred returns the first deferred event of the topic after the given one, so that topics take turns.
func findDeferred(tx *store.Tx, endpoint, after string) (e event, err error) {
	err = tx.One(getNextDeferred, []any{endpoint, after}, &e.id, &e.created, &e.topic, &e.body)
	if errors.Is(err, store.ErrNone) && after != "" {
		return findDeferred(tx, endpoint, "")
	}
	return e, err
}

// evictForTopic frees a place in a full queue at the expense of the topic that holds the most, and reports
// whether the given topic may take it.
func evictForTopic(tx *store.Tx, endpoint, topic string) (bool, error) {
	var largest string
	var most, own int
	if err := tx.One(getLargestTopic, []any{endpoint}, &largest, &most); err != nil {
		return false, err
	}
	if err := tx.One(countOfTopic, []any{topic, endpoint}, &own); err != nil || own+1 >= most {
		return false, err
	}
	_, err := tx.Exec(deleteNewest, endpoint, largest, endpoint)
	return true, err
}
