//go:build since812db1cf

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/client"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func init() { actions["write-schedule"], actions["check-schedule"] = writeSchedule, checkSchedule }

// scheduleRecord is a weekly series of three meetings, and its organizer.
type scheduleRecord struct{ Email, Room, Code string }

const (
	seriesTitle = "Weekly review"
	seriesZone  = "Asia/Tokyo"
)

// connectAppliance signs in, and returns an HTTP client for the appliance with the account's schedule.
func connectAppliance(ctx context.Context, url, email string) (*http.Client, wire.Schedule) {
	device, _ := connectIdentity(url)
	must(device.SignIn(ctx, identitywire.SignIn{Email: email, Password: password}))
	api := &http.Client{Transport: device.Appliance(web.Transport)}
	var schedule wire.Schedule
	retry(func() error {
		response := must(api.Get(url + "/api/v1/schedule"))
		if response.StatusCode != http.StatusOK {
			response.Body.Close()
			return fmt.Errorf("list the schedule: %s", response.Status)
		}
		decodeResponse(response, &schedule)
		return nil
	})
	return api, schedule
}

func postJSON(api *http.Client, url string, in, out any) {
	decodeResponse(must(api.Post(url, "application/json", bytes.NewReader(must(json.Marshal(in))))), out)
}

// writeSchedule schedules a series. Its argument is the address of the organizer.
func writeSchedule(ctx context.Context, url string, args []string) {
	api, _ := connectAppliance(ctx, url, args[0])
	start := time.Now().AddDate(0, 0, 2)
	var series wire.ScheduledMeeting
	postJSON(api, url+"/api/v1/schedule", wire.ScheduleRequest{
		Title: seriesTitle, Start: start.Format(time.DateOnly) + "T09:30", TimeZone: seriesZone, Minutes: 45,
		Repeat: "weekly", RepeatUntil: start.AddDate(0, 0, 14).Format(time.DateOnly),
	}, &series)
	printRecord(scheduleRecord{args[0], series.Room, series.Code})
}

// checkSchedule finds the series on a new device, and hosts it.
func checkSchedule(ctx context.Context, url string, args []string) {
	r := parseRecord[scheduleRecord](args[0])
	api, schedule := connectAppliance(ctx, url, r.Email)
	expect("scheduled meetings", len(schedule.Meetings), 1)
	got := schedule.Meetings[0]
	expect("series", got, wire.ScheduledMeeting{
		Room: r.Room, Title: seriesTitle, Minutes: 45, TimeZone: seriesZone, Repeat: "weekly", Code: r.Code,
		At: got.At, LastAt: got.At + (14 * 24 * time.Hour).Milliseconds(), HostToken: got.HostToken,
	})
	expect("time of day", time.UnixMilli(got.At).UTC().Format("15:04"), "00:30")
	var token wire.TokenReply
	postJSON(api, url+"/api/v1/meetings/"+r.Room+"/token", wire.TokenRequest{}, &token)
	organizer := must(client.Join(ctx, client.Config{URL: url, Room: r.Room, Token: token.Token, Name: "organizer", TLS: insecure}))
	expect("role", organizer.Role(), "host")
	check(organizer.Leave(ctx))
}
