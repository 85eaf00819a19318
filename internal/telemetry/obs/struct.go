package obs

import (
	"cmp"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Expose registers the fields of a struct as metrics. It calls read once per scrape, so the packet
// path can count in plain fields. If read fails, the metrics are absent from that scrape.
//
// Struct tags define each metric, so renaming a field does not rename it:
//
//	PacketsIn uint64  `metric:"packets_in_total" help:"Packets received."`
//	Shards    []Shard `metric:"shards" label:"shard"`
//
// The metric tag is appended to prefix. An int or float64 field is a gauge; an int64 or uint64 field
// is a counter, and so is a time.Duration, in seconds. A nested struct extends the prefix, and its help,
// if any, follows that of each of its fields. A slice of structs, which must be short, also adds a label
// with the element's index. A map[string]int64 with a fixed set of keys is a counter whose label has the key.
//
// A field without a metric tag is exposed under its Go name, which the compatibility tests reject.
func Expose[T any](m *Metrics, prefix string, read func() (T, error)) {
	c := &exposed{read: func() (reflect.Value, error) {
		v, err := read()
		return reflect.ValueOf(v), err
	}}
	c.addFields(reflect.TypeFor[T](), prefix, "", list{}, nil)
	m.registry.MustRegister(c)
}

// exposed is a collector whose metrics are defined by a struct type.
type exposed struct {
	read   func() (reflect.Value, error)
	fields []field
}

type field struct {
	list  list
	index []int // relative to the list element, if the field is in a list
	desc  *prometheus.Desc
	kind  prometheus.ValueType
}

// list locates a slice of structs and names the label of its index. The zero value means no list.
type list struct {
	index []int
	label []string
}

func (c *exposed) addFields(t reflect.Type, prefix, outerHelp string, in list, index []int) {
	for i := range t.NumField() {
		f := t.Field(i)
		at := append(index[:len(index):len(index)], i)
		name := prefix + "_" + cmp.Or(f.Tag.Get("metric"), f.Name)
		help := strings.TrimSpace(f.Tag.Get("help") + " " + outerHelp)
		kind := prometheus.CounterValue
		switch f.Type.Kind() {
		case reflect.Struct:
			c.addFields(f.Type, name, help, in, at)
			continue
		case reflect.Slice:
			c.addFields(f.Type.Elem(), name, help, list{index: at, label: []string{f.Tag.Get("label")}}, nil)
			continue
		case reflect.Map:
			c.fields = append(c.fields, field{index: at, desc: prometheus.NewDesc(name, help, []string{f.Tag.Get("label")}, nil), kind: kind})
			continue
		case reflect.Int, reflect.Float64:
			kind = prometheus.GaugeValue
		case reflect.Int64, reflect.Uint64:
		default:
			panic(fmt.Sprintf("obs: field %s of %v is neither a counter nor a gauge", f.Name, t))
		}
		c.fields = append(c.fields, field{list: in, index: at, desc: prometheus.NewDesc(name, help, in.label, nil), kind: kind})
	}
}

// Describe implements prometheus.Collector.
func (c *exposed) Describe(out chan<- *prometheus.Desc) {
	for _, f := range c.fields {
		out <- f.desc
	}
}

// Collect implements prometheus.Collector.
func (c *exposed) Collect(out chan<- prometheus.Metric) {
	v, err := c.read()
	if err != nil {
		return
	}
	for _, f := range c.fields {
		if f.list.label == nil {
			f.collectValue(out, v.FieldByIndex(f.index))
			continue
		}
		elements := v.FieldByIndex(f.list.index)
		for i := range elements.Len() {
			out <- prometheus.MustNewConstMetric(f.desc, f.kind, number(elements.Index(i).FieldByIndex(f.index)), strconv.Itoa(i))
		}
	}
}

func (f field) collectValue(out chan<- prometheus.Metric, v reflect.Value) {
	if v.Kind() != reflect.Map {
		out <- prometheus.MustNewConstMetric(f.desc, f.kind, number(v))
		return
	}
	for key, count := range v.Seq2() {
		out <- prometheus.MustNewConstMetric(f.desc, f.kind, number(count), key.String())
	}
}

func number(x reflect.Value) float64 {
	if x.Type() == reflect.TypeFor[time.Duration]() {
		return time.Duration(x.Int()).Seconds()
	}
	if x.CanFloat() {
		return x.Float()
	}
	if x.CanUint() {
		return float64(x.Uint())
	}
	return float64(x.Int())
}
