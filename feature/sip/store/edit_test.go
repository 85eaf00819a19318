package store

import (
	"fmt"
	"reflect"
	"testing"

	db "github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestChangeDecodesOnlyItsOwnRows(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, database := t.Context(), e.Fresh(t)
		s := openStore(t, database)
		put := func() { must.Succeed(t, s.PutAccount(ctx, Account{Username: "20500", Password: "a-long-password"})) }
		alone := testing.AllocsPerRun(3, put)
		must.Succeed(t, s.changeSettings(ctx, func(tx *settingsTx, _ *Snapshot) error {
			for i := range 200 {
				number := fmt.Sprint(20000 + i*7%200)
				must.Succeed(t, Account{Username: number, Password: "password of " + number}.write(s, tx),
					s.writeSetting(tx, kindExtension, number, Extension{Extension: number}, passwords{}))
			}
			return nil
		}))
		if among := testing.AllocsPerRun(3, put); among > alone+100 {
			t.Errorf("a change takes %.0f allocations alone, and %.0f among 400 settings", alone, among)
		}

		must.Succeed(t, s.DeleteAccount(ctx, "20100"), Extension{Extension: "20101"}.Delete(ctx, s))
		got, want := *s.Snapshot(), *openStore(t, database).Snapshot()
		if got.Replaced = want.Replaced; !reflect.DeepEqual(got, want) {
			t.Error("the changed settings differ from those that another gateway reads")
		}
	})
}

var rewindRevision = Domain.Query(`UPDATE sip_state SET revision = revision - 1`)

func TestChangeDoesNotBuildOnLostSettings(t *testing.T) {
	ctx, s := t.Context(), openStore(t, storetest.SQLite.Fresh(t))
	put := func(name string) {
		must.Succeed(t, s.PutAccount(ctx, Account{Username: name, Password: "a-long-password"}))
	}
	put("lost")
	must.Succeed(t, s.db.Update(ctx, func(tx *db.Tx) error {
		must.Get(tx.Exec(deleteSetting, kindAccount, "lost"))(t)
		_, err := tx.Exec(rewindRevision)
		return err
	}))
	put("a")
	put("b")
	if got := s.Snapshot().Accounts; len(got) != 2 || got[0].Username != "a" || got[1].Username != "b" {
		t.Errorf("got %d accounts, want a and b", len(got))
	}
}
