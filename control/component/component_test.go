package component

import (
	"errors"
	"slices"
	"testing"
)

func TestClosersRunInReverseOnce(t *testing.T) {
	var c Closers
	var order []int
	failure := errors.New("failed")
	c.AddFunc(func() { order = append(order, 1) })
	c.Add(func() error { order = append(order, 2); return failure })
	c.AddFunc(func() { order = append(order, 3) })
	if err := c.Close(); !errors.Is(err, failure) {
		t.Errorf("got %v, want the failure of the second step", err)
	}
	if err := c.Close(); err != nil || !slices.Equal(order, []int{3, 2, 1}) {
		t.Errorf("order %v, error %v", order, err)
	}
}
