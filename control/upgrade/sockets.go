package upgrade

import (
	"cmp"
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// Sockets opens TCP listeners, or takes them from the predecessor, and keeps them for a successor.
// While they are paused, new connections wait in the kernel for the process that accepts next. A
// successor's listeners start paused. The zero value is ready and safe for concurrent use.
type Sockets struct {
	accepting sync.RWMutex // read-locked during each accept; never take mu while holding it

	mu        sync.Mutex
	inherited map[string][]*os.File
	listeners map[*listener]bool
	resumed   chan struct{} // nil unless paused
}

// Listen returns the predecessor's listener of that name, or else listens at the address. An empty
// name stands for the address, with the port that the kernel chose.
func (s *Sockets) Listen(name, address string) (net.Listener, error) {
	var opened net.Listener
	var err error
	if files := s.Take(cmp.Or(name, address)); len(files) > 0 {
		opened, err = net.FileListener(files[0])
		_ = files[0].Close() // the listener has its own descriptor
	} else {
		opened, err = hostaddr.ListenTCP(address)
	}
	if err != nil {
		return nil, err
	}
	tcp, ok := opened.(*net.TCPListener)
	if !ok {
		return nil, errors.Join(errors.New("the inherited listener is not a TCP socket"), opened.Close())
	}
	l := &listener{TCPListener: tcp, name: cmp.Or(name, tcp.Addr().String()), sockets: s, closed: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listeners == nil {
		s.listeners = map[*listener]bool{}
	}
	s.listeners[l] = true
	return l, nil
}

// Take returns the inherited files of a name, in the predecessor's order. The caller closes them.
func (s *Sockets) Take(name string) []*os.File {
	s.mu.Lock()
	defer s.mu.Unlock()
	files := s.inherited[name]
	delete(s.inherited, name)
	return files
}

// Pause stops accepting connections. Any that arrives after it has returned stays in the backlog.
func (s *Sockets) Pause() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.resumed == nil {
		s.resumed = make(chan struct{})
		s.setDeadlines(time.Unix(1, 0))
		// A deadline does not stop a call that is already about to enter accept(2), so wait for those.
		s.accepting.Lock()
		defer s.accepting.Unlock()
	}
}

// Resume accepts connections again.
func (s *Sockets) Resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.resumed != nil {
		s.setDeadlines(time.Time{})
		close(s.resumed)
		s.resumed = nil
	}
}

func (s *Sockets) setDeadlines(t time.Time) {
	for l := range s.listeners {
		_ = l.SetDeadline(t) // fails only once it is closed
	}
}

// closeUnused closes the inherited files that nothing has taken.
func (s *Sockets) closeUnused() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, files := range s.inherited {
		for _, f := range files {
			_ = f.Close() // nothing was written to it
		}
	}
	s.inherited = nil
}

func (s *Sockets) sendListeners(c *channel) error {
	s.mu.Lock()
	var open []*listener
	for l := range s.listeners {
		open = append(open, l)
	}
	s.mu.Unlock()
	for _, l := range open {
		if err := withDescriptor(l, func(fd int) error { return sendFile(c, l.name, fd) }); err != nil {
			return err
		}
	}
	return nil
}

func sendFile(c *channel, name string, fd int) error {
	return c.send(message{Kind: kindFile, Text: name}, unix.UnixRights(fd))
}

// listener is a TCP listener that its Sockets can pause.
type listener struct {
	*net.TCPListener
	name    string
	sockets *Sockets
	closed  chan struct{}
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	for {
		l.sockets.mu.Lock()
		resumed := l.sockets.resumed
		l.sockets.mu.Unlock()
		if resumed != nil {
			select {
			case <-resumed:
			case <-l.closed:
				return nil, net.ErrClosed
			}
		}
		l.sockets.accepting.RLock()
		conn, err := l.TCPListener.Accept()
		l.sockets.accepting.RUnlock()
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return conn, err
		}
	}
}

// Close implements net.Listener. The socket stays open in any other process that has it.
func (l *listener) Close() error {
	l.sockets.mu.Lock()
	if l.sockets.listeners[l] {
		delete(l.sockets.listeners, l)
		close(l.closed)
	}
	l.sockets.mu.Unlock()
	return l.TCPListener.Close()
}
