package backups

import (
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const maxListingBytes = 64 << 20

// call is the service's side of one connection from the appliance.
type call struct {
	order
	client rpc.Client
	ctx    context.Context // ends with the connection, so that a restart of the appliance is no failed backup
	done   chan struct{}
}

// listenForOrders accepts only the appliance's user.
func listenForOrders(dataDir, service string) (net.Listener, error) {
	appliance, err := os.Stat(datadir.Published(dataDir, supervisor.Core))
	if err != nil {
		return nil, err
	}
	socket := locateOrderSocket(dataDir, service)
	listener, err := unixsock.Listen(socket)
	if err != nil || !datadir.IsSeparated(dataDir) {
		return listener, err
	}
	return unixsock.Restrict(listener, mount.GetOwner(appliance)), os.Chmod(socket, 0o666)
}

func serveOrders(ctx context.Context, listener net.Listener, followers []*follower) error {
	var calls sync.WaitGroup
	defer calls.Wait()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for {
		if conn, err := listener.Accept(); err == nil {
			calls.Go(func() { answerCall(ctx, reversehttp.Wrap(conn), followers) })
		} else if !run.Sleep(ctx, idleInterval) {
			return nil
		}
	}
}

func answerCall(ctx context.Context, conn *reversehttp.Conn, followers []*follower) {
	defer conn.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	appliance, err := reversehttp.Open(ctx, conn)
	if err != nil {
		return // the appliance calls again
	}
	c := &call{ctx: ctx, done: make(chan struct{}), client: rpc.Client{MaxResponseBytes: maxListingBytes}}
	c.client.Send = func(r *http.Request) (*http.Response, error) {
		response, err := appliance.RoundTrip(r)
		if err != nil && r.Context().Err() == nil {
			cancel()
		}
		return response, err
	}
	if c.client.Call(ctx, http.MethodGet, "http://appliance/order", nil, &c.order) != nil {
		return
	}
	for _, f := range followers {
		if f.local.In == c.To {
			select {
			case f.calls <- c:
				<-c.done
			case <-time.After(idleInterval): // another node holds the lease
				if f.audit != nil {
					f.audit.copyIfDue(ctx, f.openThrough(c))
				}
			}
		}
	}
}

// follower runs a service's Keeper when the appliance calls, and is its destination meanwhile.
type follower struct {
	local   place.Folder // the destination and the subdirectory
	calls   chan *call
	current atomic.Pointer[call]
	audit   *auditCopier // nil: the service has no audit archives
}

// open returns a directory of the service. Any but its Keeper's lasts only for the current call.
func (f *follower) open(dir string) (destination.Place, error) {
	if dir == f.local.Name {
		return f, nil
	}
	return f.openThrough(f.current.Load())(dir)
}

func (f *follower) openThrough(c *call) func(dir string) (destination.Place, error) {
	return func(dir string) (destination.Place, error) {
		other := &follower{local: place.Folder{In: f.local.In, Name: dir}}
		other.current.Store(c)
		return other, nil
	}
}

func (f *follower) getOrder() order { return f.current.Load().order }

// runKeeper leaves the schedule to the Keeper if there is no follower.
func runKeeper(ctx context.Context, keeper *regular.Keeper, f *follower) error {
	if f == nil {
		return keeper.Run(ctx)
	}
	for {
		select {
		case c := <-f.calls:
			f.current.Store(c)
			step, cancel := context.WithCancel(c.ctx)
			stop := context.AfterFunc(ctx, cancel)
			keeper.Step(step, time.Now())
			stop()
			cancel()
			c.done <- struct{}{}
		case <-ctx.Done():
			return nil
		}
	}
}

func (f *follower) formatURL(path, name string) string {
	return "http://appliance/" + path + "?" + url.Values{"dir": {f.local.Name}, "name": {name}}.Encode()
}

// resolveError returns the appliance's error. If that has no access, the service tries by itself: on a share
// that refuses chown, root cannot open a directory of the service's own user to the appliance.
func (f *follower) resolveError(err error, direct func(destination.Place) error) error {
	switch failure, ok := errors.AsType[*rpc.StatusError](err); {
	case !ok:
		return err
	case failure.Status == http.StatusForbidden && !isBucket(f.local.In):
		return direct(f.local)
	default:
		return errors.New(failure.Body)
	}
}

// Put implements destination.Place.
func (f *follower) Put(ctx context.Context, name string, from *os.File) error {
	body, err := f.current.Load().client.Open(ctx, http.MethodPut, f.formatURL("file", name), io.NewSectionReader(from, 0, 1<<62))
	if err == nil {
		return body.Close()
	}
	return f.resolveError(err, func(p destination.Place) error { return p.Put(ctx, name, from) })
}

// Get implements destination.Place.
func (f *follower) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	body, err := f.current.Load().client.Open(ctx, http.MethodGet, f.formatURL("file", name), nil)
	err = f.resolveError(err, func(p destination.Place) (err error) {
		body, err = p.Get(ctx, name)
		return err
	})
	return body, err
}

// List implements destination.Place.
func (f *follower) List(ctx context.Context) ([]string, error) {
	sizes, err := f.ListSizes(ctx)
	return slices.Collect(maps.Keys(sizes)), err
}

// ListSizes implements destination.Place.
func (f *follower) ListSizes(ctx context.Context) (sizes map[string]int64, err error) {
	err = f.current.Load().client.Call(ctx, http.MethodGet, f.formatURL("files", ""), nil, &sizes)
	err = f.resolveError(err, func(p destination.Place) (err error) {
		sizes, err = destination.ListSizes(ctx, p)
		return err
	})
	return sizes, err
}

// Remove implements destination.Place.
func (f *follower) Remove(ctx context.Context, name string) error {
	err := f.current.Load().client.Call(ctx, http.MethodDelete, f.formatURL("file", name), nil, nil)
	return f.resolveError(err, func(p destination.Place) error { return p.Remove(ctx, name) })
}
