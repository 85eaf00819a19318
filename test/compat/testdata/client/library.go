//go:build sincebf7ea736

package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	neturl "net/url"
	"slices"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/messaging"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func init() { actions["write-library"], actions["check-library"] = writeLibrary, checkLibrary }

const recordingTitle = "Design review"

// libraryRecord names two recordings of the author. The encrypted one is transferred to the owner,
// who shares it with the author and posts it. The one without a file key is shared with the owner.
type libraryRecord struct{ Author, Owner, Encrypted, Keyless string }

// libraryEntry is an entry of docs/reference/recording-format.md.
type libraryEntry struct {
	ID, Owner, Author, State string
	Details                  struct{ Key, Data string }
	SharedWith               []string
	Posted                   bool
}

func encodeDetailsContext(id, author string) []byte {
	return encodeFields("sotto recording 1 details", id, author)
}

// writeLibrary takes the addresses of the author and the owner.
func writeLibrary(ctx context.Context, url string, args []string) {
	author, owner := connectUser(ctx, url, args[0]), connectUser(ctx, url, args[1])
	resource := must(author.KMS().CreateResource(ctx, kmswire.NewResource{Moderated: true, Count: 1}))
	r := libraryRecord{Author: args[0], Owner: args[1], Encrypted: resource.URI.ID.String()}
	path := "/library/" + r.Encrypted
	author.recordEncrypted(r.Encrypted, resource.Current.String())
	author.awaitVideo(r.Encrypted)
	must(author.KMS().Authorize(ctx, resource.URI, kmswire.Moderator, owner.Account()))
	author.call(http.MethodPost, path+"/transfer", map[string]string{"to": owner.id}, nil)
	owner.call(http.MethodPost, path+"/share", map[string]string{"account": author.id}, nil)
	post := must(must(owner.CreateGroup(ctx, messaging.Group{Title: title})).Send(ctx, messaging.Draft{Text: "the recording"}))
	owner.call(http.MethodPost, path+"/post", map[string]string{"space": post.Space, "message": post.ID}, nil)

	host := author.hostMeeting(url, wire.EncryptionOff)
	check(host.StartRecording(ctx))
	finishRecording(ctx, host)
	retry(func() error {
		for _, recording := range author.listKeyless() {
			if recording.Room == host.Room() {
				r.Keyless = recording.ID
				return nil
			}
		}
		return errors.New("the recording is not listed")
	})
	author.call(http.MethodPost, "/library/"+r.Keyless+"/rename", map[string]string{"title": recordingTitle}, nil)
	author.call(http.MethodPost, "/library/"+r.Keyless+"/share", map[string]string{"account": owner.id}, nil)
	printRecord(r)
}

// checkLibrary decrypts the video as the account that it is shared with, and lists both recordings.
func checkLibrary(ctx context.Context, url string, args []string) {
	r := parseRecord[libraryRecord](args[0])
	author, owner := connectUser(ctx, url, r.Author), connectUser(ctx, url, r.Owner)
	entry := owner.awaitVideo(r.Encrypted)
	expect("entry", entry, libraryEntry{r.Encrypted, owner.id, author.id, "ready", entry.Details, []string{author.id}, true})
	data := must(base64.RawURLEncoding.DecodeString(entry.Details.Data))
	details := must(newCipher(author.fetchKey(entry.Details.Key)).Open(nil, nil, data, encodeDetailsContext(entry.ID, entry.Author)))
	expect("title", string(details[42:][:binary.BigEndian.Uint16(details[40:])]), recordingTitle)

	var opened struct{ Ticket string }
	author.call(http.MethodPost, "/library/"+entry.ID+"/open", struct{}{}, &opened)
	request := must(http.NewRequestWithContext(ctx, http.MethodGet, url+"/api/v1/library/"+entry.ID+"/video", nil))
	request.Header.Set("Authorization", "Bearer "+opened.Ticket)
	video := decryptVideo(readBody(must(web.Do(request))), details[:32])
	expect("the video is an MP4 file with media", string(video[4:8]) == "ftyp" && bytes.Contains(video, []byte("mdat")), true)

	expect("the shared recording has its title", slices.ContainsFunc(owner.listKeyless(), func(k keylessRecording) bool {
		return k.ID == r.Keyless && k.Title == recordingTitle
	}), true)
}

func decryptVideo(file, key []byte) (video []byte) {
	aead, end := newCipher(key), len(file)-4
	index := must(aead.Open(nil, nil, file[end-int(binary.BigEndian.Uint32(file[end:])):end], []byte("sotto recording 1 index")))
	position := uint32(0)
	for segment := range slices.Chunk(index[20:], 8) {
		size := int(binary.BigEndian.Uint32(segment)) + aead.Overhead()
		video = must(aead.Open(video, nil, file[:size], binary.BigEndian.AppendUint32(append([]byte("sotto recording 1 segment"), index[:16]...), position)))
		file, position = file[size:], position+1
	}
	return video
}

type keylessRecording struct{ ID, Room, Title string }

func (u user) listKeyless() []keylessRecording {
	var list struct{ Recordings []keylessRecording }
	u.call(http.MethodPost, "/recordings", map[string]bool{"owned": true, "shared": true}, &list)
	return list.Recordings
}

func (u user) awaitVideo(id string) (entry libraryEntry) {
	retry(func() error {
		if u.call(http.MethodPost, "/library/"+id+"/describe", struct{}{}, &entry); entry.State != "ready" {
			return fmt.Errorf("the video is %s", entry.State)
		}
		return nil
	})
	return entry
}

// hostMeeting joins a new meeting at a URL, and sends audio until the process exits.
func (u user) hostMeeting(url string, policy wire.EncryptionPolicy) *client.Client {
	var meeting wire.Meeting
	var token wire.TokenReply
	u.call(http.MethodPost, "/meetings", wire.MeetingRequest{Encryption: policy}, &meeting)
	u.call(http.MethodPost, "/meetings/"+meeting.Room+"/token", wire.TokenRequest{HostToken: meeting.HostToken}, &token)
	host := must(client.Join(u.ctx, client.Config{
		URL: url, TLS: insecure, Room: meeting.Room, Token: token.Token, Name: "host", E2EE: client.E2EEPreferred,
		Publish: []client.Publication{{Source: wire.Microphone}},
	}))
	check(host.Connected(u.ctx))
	check(client.EncryptionOf(host).Wait(u.ctx))
	client.EncryptionOf(host).AllowPlaintext() // for the policy off
	go func() {
		for range time.Tick(frameInterval) {
			_ = host.Local(wire.Microphone).WriteFrame(frames[wire.Microphone], frameInterval) // a failure leaves the video empty
		}
	}()
	return host
}

func finishRecording(ctx context.Context, host *client.Client) {
	<-time.After(time.Second)
	check(host.StopRecording(ctx))
	check(host.Leave(ctx))
}

// recordEncrypted records into a new entry, whose details it encrypts under a KMS key.
func (u user) recordEncrypted(id, keyURI string) {
	proxy := signalingProxy{u.url, make(chan string, 1)}
	host := u.hostMeeting(httptest.NewTLSServer(proxy).URL, wire.EncryptionRequired)
	details := make([]byte, 128)
	fileKey := details[:32]
	rand.Read(fileKey)
	binary.BigEndian.PutUint64(details[32:], uint64(time.Now().UnixMilli()))
	binary.BigEndian.PutUint16(details[40:], uint16(copy(details[42:], recordingTitle)))
	data := newCipher(u.fetchKey(keyURI)).Seal(nil, nil, details, encodeDetailsContext(id, u.id))
	u.call(http.MethodPost, "/library/"+id+"/create", map[string]any{"room": host.Room(), "details": map[string]string{"key": keyURI, "data": encodeURL(data)}}, nil)

	check(host.StartRecording(u.ctx))
	retry(func() error {
		members := client.EncryptionOf(host).Status().Members
		i := slices.IndexFunc(members, func(m client.GroupMember) bool { return m.Connector != "" })
		if i < 0 || !host.Recording().Active {
			return errors.New("the recorder has not joined")
		}
		secret, err := client.SealForConnector(u.ctx, host, members[i].Participant, "recording file key "+id, fileKey)
		if err != nil {
			return err
		}
		proxy.requests <- fmt.Sprintf(`"type":"record.key","connector":%q,"recording":%q,"sealed":%q`, members[i].Participant, id, encodeURL(secret))
		return host.Restart(u.ctx)
	})
	finishRecording(u.ctx, host)
}

// signalingProxy lets the Go SDK send record.key, for which it has no method: it puts a waiting
// request in the place of the next restart.
type signalingProxy struct {
	url      string
	requests chan string
}

func (p signalingProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/ws" {
		target := must(neturl.Parse(p.url))
		(&httputil.ReverseProxy{Transport: web.Transport, Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}).ServeHTTP(w, r)
		return
	}
	protocols := []string{"sotto.v1"}
	server, _, err := websocket.Dial(r.Context(), p.url+r.URL.RequestURI(), &websocket.DialOptions{HTTPClient: web, Subprotocols: protocols})
	check(err)
	host := must(websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: protocols}))
	relay := func(from, to *websocket.Conn, old string, replacement func() string) {
		defer to.CloseNow()
		from.SetReadLimit(-1)
		for {
			kind, frame, err := from.Read(r.Context())
			if bytes.Contains(frame, []byte(old)) {
				frame = bytes.Replace(frame, []byte(old), []byte(replacement()), 1)
			}
			if err != nil || to.Write(r.Context(), kind, frame) != nil {
				return
			}
		}
	}
	go relay(server, host, `"type":"record.key.ok"`, func() string { return `"type":"restart.ok"` })
	relay(host, server, `"type":"restart"`, func() string { return <-p.requests })
}
