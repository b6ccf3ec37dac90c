// Synod from Go 1.22 or later, with the standard library alone.
//
//	go run main.go                        a tour: put, get, compare and set, watch, lock
//	go run main.go count KEY              adds 1 to the number in a key
//	go run main.go watch PREFIX REVISION  prints every change after that revision
//
// Like the CLI, it reads SYNOD_ENDPOINTS, SYNOD_TOKEN_FILE and SYNOD_CACERT.
package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// A replica that sends nothing for so long is left for the next one.
const silence = 3 * time.Second

var (
	endpoints []string
	moves     atomic.Int64
	token     atomic.Value
	client    http.Client
)

func configure() {
	scheme, trust := "http://", &tls.Config{}
	if file := os.Getenv("SYNOD_CACERT"); file != "" {
		pem, err := os.ReadFile(file)
		must(err)
		scheme, trust.RootCAs = "https://", x509.NewCertPool()
		trust.RootCAs.AppendCertsFromPEM(pem)
	}
	names := strings.Fields(strings.ReplaceAll(os.Getenv("SYNOD_ENDPOINTS"), ",", " "))
	if len(names) == 0 {
		names = []string{"127.0.0.1:7600", "127.0.0.1:7610", "127.0.0.1:7620"}
	}
	for _, name := range names {
		if !strings.Contains(name, "://") {
			if _, _, err := net.SplitHostPort(name); err != nil {
				name += ":7600"
			}
			// A token leaves this machine in plain text only with an explicit http://.
			host, _, _ := net.SplitHostPort(name)
			if os.Getenv("SYNOD_TOKEN_FILE") != "" && host != "localhost" && !net.ParseIP(host).IsLoopback() {
				name = "https://" + name
			} else {
				name = scheme + name
			}
		}
		endpoints = append(endpoints, strings.TrimRight(name, "/"))
	}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{Timeout: silence}).DialContext(ctx, network, address)
		return impatient{conn}, err
	}
	client.Transport = &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: dial, TLSClientConfig: trust}
}

// impatient is a connection that fails after a silence.
type impatient struct{ net.Conn }

func (c impatient) Read(data []byte) (int, error) {
	c.SetDeadline(time.Now().Add(silence))
	return c.Conn.Read(data)
}

func (c impatient) Write(data []byte) (int, error) {
	c.SetDeadline(time.Now().Add(silence))
	return c.Conn.Write(data)
}

// Failed has the code of the store's error. If IsUnknown, the write may have happened.
type Failed struct {
	Code, Detail, Attempt string
	IsUnknown             bool
}

func (f *Failed) Error() string {
	if f.IsUnknown {
		return f.Code + ": " + f.Detail + "; the write may have happened"
	}
	return f.Code + ": " + f.Detail
}

func hasCode(err error, code string) bool {
	var failed *Failed
	return errors.As(err, &failed) && failed.Code == code
}

// authorize reads the token for each attempt, and keeps the last one while its file is being replaced.
func authorize(header http.Header) error {
	file := os.Getenv("SYNOD_TOKEN_FILE")
	if file == "" {
		return nil
	}
	text, err := os.ReadFile(file)
	if secret := strings.Trim(string(text), "\ufeff \t\r\n"); secret != "" {
		token.Store(secret)
	}
	if secret, ok := token.Load().(string); ok {
		header.Set("Authorization", "Bearer "+secret)
		return nil
	}
	return err
}

func endpoint() string { return endpoints[moves.Load()%int64(len(endpoints))] }

func moveOn(why any, pause time.Duration) {
	log.Printf("%s: %v", endpoint(), why)
	moves.Add(1)
	time.Sleep(pause)
}

type headers map[string]string

// send tries one replica after another until read accepts a response, or the limit is reached.
func send(method, path string, body []byte, fields headers, limit time.Duration, read func(*http.Response) error) error {
	key := make([]byte, 16)
	rand.Read(key)
	start, isWrite, isUnknown := time.Now(), method != http.MethodGet, false
	for attempt := 1; ; attempt++ {
		outgoing, err := http.NewRequest(method, endpoint()+path, bytes.NewReader(body))
		if err == nil {
			err = authorize(outgoing.Header)
		}
		if err != nil {
			return err
		}
		// With require-leader, a replica that is cut off refuses requests instead of holding them.
		// With progress, a watch gets a bookmark every second, so silence means a fault.
		outgoing.Header.Set("Prefer", "require-leader, progress")
		if isWrite {
			// The same for all attempts: one effect. In lower case, or net/http would retry unseen.
			outgoing.Header["idempotency-key"] = []string{hex.EncodeToString(key)}
		}
		for name, value := range fields {
			outgoing.Header.Set(name, value)
		}
		response, err := client.Do(outgoing)
		if err == nil && response.StatusCode < 300 {
			if err = read(response); err == nil {
				return nil
			}
		}
		pause := min(time.Duration(attempt)*time.Second/10, time.Second)
		var failed *Failed
		if err != nil {
			isUnknown = isWrite
			failed = &Failed{Code: "no_answer", Detail: err.Error(), IsUnknown: isUnknown}
		} else {
			status := response.StatusCode
			failed = &Failed{Code: strconv.Itoa(status), Detail: "refused"} // A proxy sends no JSON.
			json.NewDecoder(response.Body).Decode(failed)
			response.Body.Close()
			if slices.Contains([]int{404, 409, 412}, status) {
				return failed // These are remembered, so they hold for all attempts.
			}
			isUnknown = isUnknown || isWrite && status >= 500 && failed.Attempt != "not_applied"
			failed.IsUnknown = isUnknown
			if !slices.Contains([]int{408, 429, 502, 503, 504}, status) {
				return failed
			}
			seconds, _ := strconv.Atoi(response.Header.Get("Retry-After"))
			pause = time.Duration(max(seconds, 1)) * time.Second
		}
		if time.Since(start)+pause > limit {
			return failed
		}
		moveOn(failed.Detail, pause)
	}
}

// request returns the body and the headers of the response.
func request(method, path string, body []byte, fields headers) (text []byte, header http.Header, err error) {
	err = send(method, path, body, fields, 30*time.Second, func(response *http.Response) (lost error) {
		defer response.Body.Close()
		header = response.Header
		text, lost = io.ReadAll(response.Body)
		return lost
	})
	return text, header, err
}

func pathOf(key string) string { return "/v1/kv/" + url.PathEscape(key) }

// put returns the revision of the write.
func put(key, value string, fields headers) (int, error) {
	response, _, err := request(http.MethodPut, pathOf(key), []byte(value), fields)
	var done struct{ Revision int }
	if err == nil {
		err = json.Unmarshal(response, &done)
	}
	return done.Revision, err
}

// get returns the value and its ETag. An absent key fails with the code key_not_found.
func get(key string) (string, string, error) {
	value, fields, err := request(http.MethodGet, pathOf(key), nil, nil)
	// A proxy that compresses the response marks the tag as weak, and a weak tag never matches.
	return string(value), strings.TrimPrefix(fields.Get("ETag"), "W/"), err
}

// update is compare and set: if somebody else was faster, it reads again and retries.
func update(key string, change func(string) string) error {
	for {
		value, etag, err := get(key)
		if err != nil {
			return err
		}
		_, err = put(key, change(value), headers{"If-Match": etag})
		if !hasCode(err, "condition_failed") {
			return err
		}
	}
}

// Change is an event of a watch. Bytes that are not UTF-8 come as Key64, or with the Encoding base64.
type Change struct {
	Event, Key, Key64, Value, Encoding, ClusterID string
	Revision                                      int
}

// watch gives every change after the revision since, once and in order, in lists of whole
// revisions, until give returns false. If it would miss a change, it fails with the code compacted,
// future_revision or reset. Then list the keys, and watch from the revision of that list.
func watch(prefix string, since int, give func([]Change) bool) error {
	source := ""
	// follow returns nil once give has had enough.
	follow := func(stream *http.Response) error {
		defer stream.Body.Close()
		lines, fields, held := bufio.NewReader(stream.Body), map[string]string{}, []Change{}
		for {
			line, lost := lines.ReadString('\n')
			if lost != nil {
				return lost
			}
			if line != "\n" { // Only an empty line shows that an event is complete.
				name, text, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
				fields[name] = text
				continue
			}
			var event Change
			if err := json.Unmarshal([]byte(cmp.Or(fields["data"], "{}")), &event); err != nil {
				return err
			}
			if event.ClusterID != "" {
				current := event.ClusterID + " " + stream.Header.Get("Synod-Readable")
				if source = cmp.Or(source, current); source != current {
					return &Failed{Code: "reset", Detail: "the cluster or the token's rights changed: read the keys again"}
				}
			}
			switch event.Event {
			case "reset":
				return &Failed{Code: "reset", Detail: "the history is gone: read the keys again"}
			case "put", "delete", "expire":
				held = append(held, event)
			}
			// An id completes a revision. If the stream ends first, the next one repeats held.
			if id, err := strconv.Atoi(fields["id"]); err == nil {
				var whole []Change
				for since = id; len(held) > 0 && held[0].Revision <= id; held = held[1:] {
					whole = append(whole, held[0])
				}
				if len(whole) > 0 && !give(whole) {
					return nil
				}
			}
			clear(fields)
		}
	}
	for {
		query := url.Values{"prefix": {prefix}, "since": {strconv.Itoa(since)}}
		var stream *http.Response
		keep := func(response *http.Response) error { stream = response; return nil }
		if err := send(http.MethodGet, "/v1/watch?"+query.Encode(), nil, nil, math.MaxInt64, keep); err != nil {
			return err
		}
		err := follow(stream)
		if err == nil || hasCode(err, "reset") {
			return err
		}
		moveOn(err, 100*time.Millisecond)
	}
}

func count(key string) {
	must(update(key, func(value string) string {
		number, err := strconv.Atoi(value)
		must(err)
		return strconv.Itoa(number + 1)
	}))
	value, _, err := get(key)
	must(err)
	fmt.Println("compare and set:", value)
}

func show(changes []Change) bool {
	for _, change := range changes {
		fmt.Println("watch:", change.Event, cmp.Or(change.Key, change.Key64), change.Value)
	}
	return true
}

func main() {
	configure()
	switch args := os.Args[1:]; {
	case len(args) == 0:
		tour()
	case len(args) == 2 && args[0] == "count":
		count(args[1])
	case len(args) == 3 && args[0] == "watch":
		since, err := strconv.Atoi(args[2])
		must(err)
		must(watch(args[1], since, show))
	default:
		log.Fatal("give no arguments, count KEY, or watch PREFIX REVISION")
	}
}

func tour() {
	first, err := put("example/greeting", "hello 世界", nil)
	must(err)
	greeting, _, err := get("example/greeting")
	must(err)
	fmt.Println("get:", greeting)

	_, err = put("example/count", "1", nil)
	must(err)
	count("example/count")

	must(watch("example/", first-1, func(changes []Change) bool {
		show(changes)
		return !slices.ContainsFunc(changes, func(change Change) bool { return change.Value == "2" })
	}))

	// The lock lasts for 10 s. Renew it with a POST to /v1/locks/example/keepalive if you need longer.
	body := []byte(`{"ttl":"10s","wait":"2s"}`)
	response, _, err := request(http.MethodPost, "/v1/locks/example", body, headers{"Content-Type": "application/json"})
	must(err)
	var lock struct{ Fence int }
	must(json.Unmarshal(response, &lock))
	fence := headers{"Fence": fmt.Sprintf("example=%d", lock.Fence)}
	_, err = put("example/page", "written under the lock", fence)
	must(err)
	_, _, err = request(http.MethodDelete, "/v1/locks/example", nil, fence)
	must(err)
	_, err = put("example/page", "too late", fence)
	if !hasCode(err, "stale_fence") {
		log.Fatalf("a write that came too late was not refused: %v", err)
	}
	fmt.Println("fence: stale_fence")
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
