// Synod from Go, with the standard library alone.
//
//	go run main.go http://127.0.0.1:7600 http://127.0.0.1:7610 http://127.0.0.1:7620
package main

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
)

var endpoints = []string{"http://127.0.0.1:7600", "http://127.0.0.1:7610", "http://127.0.0.1:7620"}

// Refused is an error of the store. Outcome says whether a write may have happened.
type Refused struct {
	Code, Detail, Outcome string
}

func (r *Refused) Error() string { return r.Detail }

func isRefused(err error, code string) bool {
	var refused *Refused
	return errors.As(err, &refused) && refused.Code == code
}

type headers map[string]string

var client = &http.Client{Timeout: 3 * time.Second}

// request tries one replica after another until one responds. All attempts of a write have the same
// Idempotency-Key, so that it cannot take effect twice.
func request(method, path string, body []byte, fields headers) ([]byte, http.Header, error) {
	key := make([]byte, 16)
	rand.Read(key)
	until := time.Now().Add(10 * time.Second)
	for tries := 1; ; tries++ {
		outgoing, err := http.NewRequest(method, endpoints[0]+path, bytes.NewReader(body))
		if err != nil {
			return nil, nil, err
		}
		if method != http.MethodGet {
			outgoing.Header.Set("Idempotency-Key", hex.EncodeToString(key))
		}
		for name, value := range fields {
			outgoing.Header.Set(name, value)
		}
		response, err := client.Do(outgoing)
		if err == nil {
			text, lost := io.ReadAll(response.Body)
			response.Body.Close()
			if lost == nil && response.StatusCode < 300 {
				return text, response.Header, nil
			}
			if lost == nil && !isTemporary(response.StatusCode) {
				refused := &Refused{Detail: response.Status}
				json.Unmarshal(text, refused)
				return nil, nil, refused
			}
		}
		if time.Now().After(until) {
			return nil, nil, fmt.Errorf("no replica responded to %s %s; a write may have happened", method, path)
		}
		moveOn()
		if tries%len(endpoints) == 0 {
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func isTemporary(status int) bool {
	return status == 408 || status == 429 || status == 502 || status == 503 || status == 504
}

func moveOn() { endpoints = append(endpoints[1:], endpoints[0]) }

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

// get returns the value and its ETag.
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
		if !isRefused(err, "condition_failed") {
			return err
		}
	}
}

// Change is an event of a watch.
type Change struct {
	Event, Key, Value string
	Revision          int
}

// watch reports every change after the revision since, once and in order, whichever replicas fail
// meanwhile, until give returns false.
func watch(prefix string, since int, give func(Change) bool) error {
	given := map[string]bool{} // Of the latest revision: if the stream breaks inside it, it is sent again.
	latest := 0
	for {
		query := url.Values{"prefix": {prefix}, "since": {strconv.Itoa(since)}}
		// A real program also ends a stream without a heartbeat, which the server sends every 15 s.
		stream, err := http.Get(endpoints[0] + "/v1/watch?" + query.Encode())
		if err == nil && stream.StatusCode >= 400 && stream.StatusCode < 500 {
			stream.Body.Close()
			return fmt.Errorf("the watch was refused: %s", stream.Status)
		}
		if err == nil {
			lines := bufio.NewReader(stream.Body)
			event := map[string]string{}
			for {
				line, lost := lines.ReadString('\n')
				if lost != nil {
					break
				}
				if name, text, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": "); name != "" {
					event[name] = text
					continue
				}
				change := Change{}
				json.Unmarshal([]byte(event["data"]), &change)
				if change.Event == "reset" {
					stream.Body.Close()
					return errors.New("the history is gone: read the keys again, and watch from there")
				}
				if change.Key != "" && change.Revision != latest {
					latest, given = change.Revision, map[string]bool{}
				}
				if change.Key != "" && !given[change.Key] {
					given[change.Key] = true
					if !give(change) {
						return stream.Body.Close()
					}
				}
				// Only the last event of a revision has an id.
				if id, err := strconv.Atoi(event["id"]); err == nil {
					since = id
				}
				event = map[string]string{}
			}
			stream.Body.Close()
		}
		moveOn()
		time.Sleep(100 * time.Millisecond)
	}
}

func main() {
	if len(os.Args) > 1 {
		endpoints = os.Args[1:]
	}
	first, err := put("example/greeting", "hello 世界", nil)
	must(err)
	greeting, _, err := get("example/greeting")
	must(err)
	fmt.Println("get:", greeting)

	_, err = put("example/count", "1", nil)
	must(err)
	must(update("example/count", func(value string) string {
		number, _ := strconv.Atoi(value)
		return strconv.Itoa(number + 1)
	}))
	count, _, err := get("example/count")
	must(err)
	fmt.Println("compare and set:", count)

	must(watch("example/", first-1, func(change Change) bool {
		fmt.Println("watch:", change.Event, change.Key, change.Value)
		return change.Value != "2"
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
	if !isRefused(err, "stale_fence") {
		log.Fatalf("a write that came too late was not refused: %v", err)
	}
	fmt.Println("fence: stale_fence")
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
