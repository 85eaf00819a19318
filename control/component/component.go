// Package component defines what a feature hands to the process that opens it: routes, tasks, a
// health check and a shutdown step.
package component

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/control/health"
)

// Parts is what an opened feature contributes to the process. Every field may be empty.
type Parts struct {
	// Routes are the handlers of the HTTPS port, by their [http.ServeMux] patterns.
	Routes map[string]http.Handler
	Tasks  []Task
	// Ready returns the reason why a load balancer should skip this node.
	Ready func() error
	// Findings returns the feature's faults and advice. It is called every [health.Interval].
	Findings health.Check
	// Close is called once, after the Close of every feature that was opened later.
	Close func() error
}

// Task runs until its context ends. An error stops the process.
type Task struct {
	Name string
	Run  func(context.Context) error
	// Exclusive tasks never run in both processes of an in-place upgrade at once.
	Exclusive bool
}

// AddRoute serves patterns with a handler.
func (p *Parts) AddRoute(h http.Handler, patterns ...string) {
	if p.Routes == nil {
		p.Routes = map[string]http.Handler{}
	}
	for _, pattern := range patterns {
		p.Routes[pattern] = h
	}
}

// AddTask adds a task that starts with the process.
func (p *Parts) AddTask(name string, run func(context.Context) error) {
	p.Tasks = append(p.Tasks, Task{Name: name, Run: run})
}

// AddExclusiveTask adds a task that starts once any predecessor has stopped its own.
func (p *Parts) AddExclusiveTask(name string, run func(context.Context) error) {
	p.Tasks = append(p.Tasks, Task{Name: name, Run: run, Exclusive: true})
}

// Closers is a list of shutdown steps. The zero value is empty.
type Closers struct{ steps []func() error }

// Add adds a step, which runs before all that were added earlier.
func (c *Closers) Add(step func() error) { c.steps = append(c.steps, step) }

// AddFunc is Add for a step that cannot fail.
func (c *Closers) AddFunc(step func()) { c.Add(func() error { step(); return nil }) }

// Close runs every step, the last first, even if some fail, and empties the list.
func (c *Closers) Close() error {
	var errs []error
	for _, step := range slices.Backward(c.steps) {
		errs = append(errs, step())
	}
	c.steps = nil
	return errors.Join(errs...)
}
