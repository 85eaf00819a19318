package ws

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// ownerRoutes serves /api/v1/rooms, where owners manage their rooms.
type ownerRoutes struct {
	rooms    signaling.OwnedRooms
	readBody func(http.ResponseWriter, *http.Request, any) bool
}

func (o ownerRoutes) mount(mux *strictapi.Mux) {
	mux.Handle("GET /api/v1/rooms", strictapi.Input{Query: []string{"offset"}}, o.listRooms)
	mux.HandleUnchecked("/api/v1/rooms", wrongMethod("GET"))
	mux.Handle("GET /api/v1/rooms/{room}", takesNothing, o.getRoom)
	mux.Handle("DELETE /api/v1/rooms/{room}", takesNothing, o.closeRoom)
	mux.HandleUnchecked("/api/v1/rooms/{room}", wrongMethod("GET, DELETE"))
	mux.Handle("POST /api/v1/rooms/{room}/replace-link", takesNothing, o.replaceLink)
	mux.HandleUnchecked("/api/v1/rooms/{room}/replace-link", wrongMethod("POST"))
}

func (o ownerRoutes) listRooms(w http.ResponseWriter, r *http.Request) {
	offset, err := strconv.ParseUint(cmp.Or(r.URL.Query().Get("offset"), "0"), 10, 31)
	if err != nil {
		refuse(w, http.StatusBadRequest, &wire.Error{Code: wire.BadRequest, Message: "parameter offset: want a number of rooms"})
		return
	}
	list, err := o.rooms.List(r.Context(), readCaller(r), int(offset))
	respondOrRefuse(w, http.StatusOK, list, err)
}

func (o ownerRoutes) getRoom(w http.ResponseWriter, r *http.Request) {
	room, err := o.rooms.Get(r.Context(), readCaller(r), r.PathValue("room"))
	respondOrRefuse(w, http.StatusOK, room, err)
}

func (o ownerRoutes) closeRoom(w http.ResponseWriter, r *http.Request) {
	if o.readBody(w, r, &struct{}{}) {
		respondOrRefuse(w, http.StatusOK, struct{}{}, o.rooms.Close(r.Context(), readCaller(r), r.PathValue("room")))
	}
}

func (o ownerRoutes) replaceLink(w http.ResponseWriter, r *http.Request) {
	if !o.readBody(w, r, &struct{}{}) {
		return
	}
	link, err := o.rooms.ReplaceLink(r.Context(), readCaller(r), r.PathValue("room"))
	if err == nil {
		var policy signaling.EncryptionPolicy
		policy, err = signaling.Encryption{Service: o.rooms.Service}.Policy(r.Context(), link.Room)
		link.URL = formatRoomURL(r, link.Room, policy)
	}
	respondOrRefuse(w, http.StatusOK, link, err)
}

// formatRoomURL returns a room's link for an authenticated request. An API key that requires encryption
// raises the policy of an existing room only when one of its tokens joins, so the link anticipates that.
func formatRoomURL(r *http.Request, room string, policy signaling.EncryptionPolicy) string {
	bearer, _ := frontend.Bearer(r)
	keyID, _, _ := strings.Cut(bearer, ".")
	if key, ok := apptoken.ParseKeyID(keyID); ok && key.RequiresEncryption() {
		policy.Level = wire.EncryptionRequired
	}
	return "https://" + r.Host + "/m/" + room + policy.LinkFragment()
}
