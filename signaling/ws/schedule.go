package ws

import (
	"net/http"

	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// mountSchedule adds the routes of scheduled meetings.
func (h *Handler) mountSchedule() {
	h.mux.Handle("POST /api/v1/schedule", takesBody, h.scheduleMeeting)
	h.mux.Handle("GET /api/v1/schedule", takesNothing, h.listScheduled)
	h.mux.HandleUnchecked("/api/v1/schedule", wrongMethod("GET, POST"))
	h.mux.Handle("GET /api/v1/meetings/{room}/schedule", takesNothing, h.findScheduled)
	h.mux.Handle("DELETE /api/v1/meetings/{room}/schedule", takesBody, h.cancelScheduled)
	h.mux.HandleUnchecked("/api/v1/meetings/{room}/schedule", wrongMethod("GET, DELETE"))
	h.mux.Handle("POST /api/v1/meetings/{room}/schedule/transfer", takesBody, func(w http.ResponseWriter, r *http.Request) {
		var body struct {
			To string `json:"to" limit:"64 bytes"`
		}
		if h.body(w, r, &body) {
			respondOrRefuse(w, http.StatusOK, struct{}{}, h.cfg.Schedule.Transfer(r.Context(), readCaller(r), r.PathValue("room"), body.To))
		}
	})
	h.mux.HandleUnchecked("/api/v1/meetings/{room}/schedule/transfer", wrongMethod("POST"))
	mountInvitations(h.mux, h.cfg.Schedule, h.body)
}

// mountInvitations adds the routes that edit a scheduled meeting, and those of its invitees.
func mountInvitations(mux *strictapi.Mux, schedule *signaling.Schedule, readBody func(http.ResponseWriter, *http.Request, any) bool) {
	mux.Handle("GET /api/v1/meetings/{room}/schedule/settings", takesNothing, func(w http.ResponseWriter, r *http.Request) {
		settings, err := schedule.Settings(r.Context(), readCaller(r), r.PathValue("room"))
		respondOrRefuse(w, http.StatusOK, settings, err)
	})
	mux.Handle("PUT /api/v1/meetings/{room}/schedule/settings", takesBody, func(w http.ResponseWriter, r *http.Request) {
		var body wire.ScheduleSettings
		if readBody(w, r, &body) {
			m, err := schedule.Edit(r.Context(), readCaller(r), r.PathValue("room"), body)
			respondOrRefuse(w, http.StatusOK, m, err)
		}
	})
	mux.HandleUnchecked("/api/v1/meetings/{room}/schedule/settings", wrongMethod("GET, PUT"))
	mux.Handle("POST /api/v1/meetings/{room}/schedule/progress", takesBody, func(w http.ResponseWriter, r *http.Request) {
		var body wire.CancelRequest
		if readBody(w, r, &body) {
			progress, err := schedule.Progress(r.Context(), readCaller(r), r.PathValue("room"), body.HostToken)
			respondOrRefuse(w, http.StatusOK, progress, err)
		}
	})
	mux.HandleUnchecked("/api/v1/meetings/{room}/schedule/progress", wrongMethod("POST"))
	mux.Handle("GET /api/v1/schedule/invitations", takesNothing, func(w http.ResponseWriter, r *http.Request) {
		list, err := schedule.Invitations(r.Context(), readCaller(r))
		respondOrRefuse(w, http.StatusOK, list, err)
	})
	mux.HandleUnchecked("/api/v1/schedule/invitations", wrongMethod("GET"))
	mux.Handle("POST /api/v1/meetings/{room}/schedule/reply", takesBody, func(w http.ResponseWriter, r *http.Request) {
		var body wire.InvitationReply
		if readBody(w, r, &body) {
			respondOrRefuse(w, http.StatusOK, struct{}{}, schedule.Reply(r.Context(), readCaller(r), r.PathValue("room"), body))
		}
	})
	mux.HandleUnchecked("/api/v1/meetings/{room}/schedule/reply", wrongMethod("POST"))
	mux.Handle("GET /api/v1/meetings/{room}/cancellation.ics", takesNothing, func(w http.ResponseWriter, r *http.Request) {
		if file, err := schedule.Cancellation(r.Context(), readCaller(r), r.PathValue("room")); err != nil {
			refuse(w, frontend.Status(err), err)
		} else {
			writeCalendar(w, file)
		}
	})
	mux.HandleUnchecked("/api/v1/meetings/{room}/cancellation.ics", wrongMethod("GET"))
}

func (h *Handler) scheduleMeeting(w http.ResponseWriter, r *http.Request) {
	var body wire.ScheduleRequest
	if h.body(w, r, &body) {
		m, err := h.cfg.Schedule.Create(r.Context(), readCaller(r), body)
		respondOrRefuse(w, http.StatusCreated, m, err)
	}
}

func (h *Handler) listScheduled(w http.ResponseWriter, r *http.Request) {
	list, err := h.cfg.Schedule.List(r.Context(), readCaller(r))
	respondOrRefuse(w, http.StatusOK, list, err)
}

func (h *Handler) findScheduled(w http.ResponseWriter, r *http.Request) {
	list, err := h.cfg.Schedule.Find(r.Context(), readCaller(r), r.PathValue("room"))
	respondOrRefuse(w, http.StatusOK, list, err)
}

func (h *Handler) cancelScheduled(w http.ResponseWriter, r *http.Request) {
	var body wire.CancelRequest
	switch {
	case !h.body(w, r, &body):
	case body.HostToken != "":
		respondOrRefuse(w, http.StatusOK, struct{}{}, h.cfg.Schedule.CancelAsCreator(r.Context(), r.PathValue("room"), body.HostToken))
	default:
		respondOrRefuse(w, http.StatusOK, struct{}{}, h.cfg.Schedule.Cancel(r.Context(), readCaller(r), r.PathValue("room")))
	}
}

func (h *Handler) serveScheduledCalendar(w http.ResponseWriter, r *http.Request) {
	file, err := h.cfg.Schedule.Calendar(r.Context(), r.PathValue("room"), h.findLinkOrigin(r))
	if err != nil {
		refuse(w, frontend.Status(err), err)
		return
	}
	writeCalendar(w, file)
}

func respondOrRefuse(w http.ResponseWriter, status int, body any, err error) {
	if err != nil {
		refuse(w, frontend.Status(err), err)
		return
	}
	respond(w, status, body)
}
