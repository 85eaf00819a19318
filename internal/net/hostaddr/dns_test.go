package hostaddr

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/sotto-edge/sotto/test/lab/must"
)

var testQuery = dnsmessage.Message{
	Header:    dnsmessage.Header{ID: 7},
	Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName("meet.example.org."), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}},
}

func packResponse(t testing.TB, header dnsmessage.Header) []byte {
	m := dnsmessage.Message{Header: header, Questions: testQuery.Questions, Answers: []dnsmessage.Resource{{
		Header: dnsmessage.ResourceHeader{Name: testQuery.Questions[0].Name, Class: dnsmessage.ClassINET},
		Body:   &dnsmessage.AResource{A: [4]byte{203, 0, 113, 5}},
	}}}
	return must.Get(m.Pack())(t)
}

func TestOnlyTheAnswerToTheQueryCounts(t *testing.T) {
	for header, want := range map[dnsmessage.Header]string{
		{ID: 7, Response: true}: "[203.0.113.5]", {ID: 8, Response: true}: "[]", {ID: 7}: "[]",
		{ID: 7, Response: true, RCode: dnsmessage.RCodeRefused}: "[]",
	} {
		if addrs, _ := parseAnswers(packResponse(t, header), testQuery); fmt.Sprint(addrs) != want {
			t.Errorf("%+v: got %v", header, addrs)
		}
	}
	if got := fmt.Sprint(parseNameServers("#nameserver 192.0.2.1\nnameserver\nnameserver\t::1 # local\n")); got != "[[::1]:53]" {
		t.Errorf("name servers: %s", got)
	}
}

func FuzzDNS(f *testing.F) {
	f.Add(packResponse(f, dnsmessage.Header{ID: 7, Response: true}))
	f.Add([]byte("nameserver 192.0.2.1\n"))
	f.Fuzz(func(t *testing.T, input []byte) {
		addrs, _ := parseAnswers(input, testQuery)
		for _, server := range parseNameServers(string(input)) {
			addrs = append(addrs, server.Addr())
		}
		if slices.Contains(addrs, netip.Addr{}) {
			t.Errorf("invalid address in %v", addrs)
		}
	})
}
