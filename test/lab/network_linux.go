package lab

import (
	"fmt"
	"net/netip"
	"os/exec"
	"strings"

	"github.com/sotto-edge/sotto/test/lab/netns"
)

// NodeDevice is the interface of a node in its namespace.
const NodeDevice = "eth0"

// A network is a bridge in the program's namespace, for the subnet 198.19.number.0/24. The bridge has
// no address of its own, so clients gather the same ICE candidates however many labs there are.
type network struct {
	number int
}

// newNetwork takes the first free number. Creating the bridge fails if another lab has it.
func newNetwork() (*network, error) {
	var err error
	for number := range 256 {
		w := &network{number: number}
		err = runIP(nil, fmt.Sprintf("link add %s address 02:00:00:00:%02x:00 type bridge", w.bridge(), number))
		if err != nil && strings.Contains(err.Error(), "File exists") {
			continue
		}
		if err != nil {
			break
		}
		return w, runIP(nil,
			"link set "+w.bridge()+" addrgenmode none",
			"link set "+w.bridge()+" up",
			fmt.Sprintf("route add %s/24 dev %s src %s", w.address(0), w.bridge(), netns.Address))
	}
	return nil, err
}

func (w *network) bridge() string { return fmt.Sprintf("lab%d", w.number) }

// address returns the address of the node with the given number, from 1.
func (w *network) address(node int) netip.Addr {
	return netip.AddrFrom4([4]byte{198, 19, byte(w.number), byte(node)})
}

// port returns the interface on the bridge that leads to a node.
func (w *network) port(node netip.Addr) string {
	return fmt.Sprintf("%sn%d", w.bridge(), node.As4()[3])
}

// addMachine creates the namespace of the node with the given number and connects it.
func (w *network) addMachine(node int) (Machine, error) {
	namespace, err := netns.NewMachine()
	if err != nil {
		return Machine{}, err
	}
	if err := w.attach(namespace, w.address(node)); err != nil {
		namespace.Close()
		return Machine{}, err
	}
	return Machine{Addr: w.address(node), namespace: namespace, network: w, own: namespace}, nil
}

// attach connects a namespace to the bridge.
func (w *network) attach(m *netns.Machine, node netip.Addr) error {
	port := w.port(node)
	err := runIP(nil,
		fmt.Sprintf("link add %s type veth peer name %s netns %d", port, NodeDevice, m.TID()),
		"link set "+port+" addrgenmode none",
		"link set "+port+" master "+w.bridge()+" up")
	if err != nil {
		return err
	}
	return runIP(m,
		"link set "+NodeDevice+" addrgenmode none",
		fmt.Sprintf("addr add %s/24 dev %s", node, NodeDevice),
		"link set "+NodeDevice+" up",
		"route add default dev "+NodeDevice)
}

// detach removes the link of a node at once. The kernel would remove it some time after the
// namespace, when the next lab may already need its name.
func (w *network) detach(node netip.Addr) error { return runIP(nil, "link del "+w.port(node)) }

func (w *network) close() error { return runIP(nil, "link del "+w.bridge()) }

// runIP runs commands of ip (iproute2) in a namespace, or in the program's own if ns is nil.
func runIP(ns Namespace, commands ...string) error {
	return runScript(ns, strings.Join(commands, "\n"), "ip", "-batch", "-")
}

// runScript runs a program with the given input in a namespace, or in the program's own if ns is nil.
func runScript(ns Namespace, input, program string, args ...string) error {
	cmd := exec.Command(program, args...)
	cmd.Stdin = strings.NewReader(input + "\n")
	var out []byte
	var err error
	runInside(ns, func() { out, err = cmd.CombinedOutput() })
	if err != nil {
		return fmt.Errorf("%s %q: %w: %s", program, input, err, out)
	}
	return nil
}

func runInside(ns Namespace, f func()) {
	if ns == nil {
		f()
		return
	}
	ns.Do(f)
}
