package lab

import "github.com/sotto-edge/sotto/test/lab/must"

// StartMachine connects a machine without a node to the network of a lab with Config.Namespaces, until
// the test ends. The number is the last byte of its address, and must be above those of the nodes. The
// lab's certificate is valid for the numbers up to 16.
func StartMachine(t T, l *Lab, number int) *Machine {
	t.Helper()
	if l.network == nil {
		t.Fatal(errNeedsNamespaces)
	}
	m := must.Get(l.network.addMachine(number))(t)
	t.Cleanup(func() { must.Succeed(t, m.PowerOff(), m.remove()) })
	return &m
}
