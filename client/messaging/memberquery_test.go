package messaging

import (
	"strconv"
	"testing"
)

func TestCollectAccounts(t *testing.T) {
	for _, c := range []struct{ matches, accounts, requests int }{{151, 151, 2}, {5000, 1000, 10}} {
		requests := 0
		accounts, err := collectAccounts(func(offset int) (people []Person, _ error) {
			requests++
			for i := offset; i < min(offset+directoryPageSize, c.matches); i++ {
				people = append(people, Person{Account: strconv.Itoa(i)})
			}
			return people, nil
		})
		if err != nil || len(accounts) != c.accounts || requests != c.requests {
			t.Errorf("%+v: %d accounts in %d requests, error %v", c, len(accounts), requests, err)
		}
	}
}
