package catalog

import (
	"testing"

	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestQueriesUseSelectiveIndexes(t *testing.T) {
	db := openCatalog(t)
	storetest.ExpectIndex(t, db, "rec_directory_recording", setOwner, replaceOwner, listMissing, listSharedRooms)
	storetest.ExpectIndex(t, db, "rec_directory_owner", listOwnedRooms, listOwnedRecordings)
	storetest.ExpectIndex(t, db, "rec_directory_removal", listRemovable)
}
