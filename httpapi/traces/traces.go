package traces

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

const (
	// maxBody is the maximum size in bytes of a request that reports traces. It is small, because clients can send
	// traces without authentication.
	maxBody = 1 << 20
	// maxItems is the maximum number of traces in a request.
	maxItems = 1000
)

// eventTypes are the valid values of a trace's eventType.
var eventTypes = []string{
	"touch", "upload", "download", "get", "get_sm", "sm_get", "get_sm_a", "sm_get_a",
	"put", "put_sm", "put_sm_a", "sm_put", "sm_put_a", "sfo2eos",
}

// Routes returns the HTTP route at which clients submit traces: reports of their file accesses, such as downloads.
func (in *Inbox) Routes() []edge.Route {
	return []edge.Route{edge.Post("/traces", in.addTraces).Public().KeysAreData()}
}

// addTraces accepts one trace or a list of them. Missing fields and fields of the wrong type are ignored.
func (in *Inbox) addTraces(req *edge.Request) {
	items, err := readTraces(req)
	if err != nil {
		req.Fail(err)
		return
	}
	addServerFields(items, req.ClaimedAddress().String(), time.Now())
	in.addToBatch(req.ClientNetwork(), items)
	req.Write(http.StatusCreated, edge.TypeBytes, []byte("Created"))
}

func readTraces(req *edge.Request) ([]rucio.Object, error) {
	raw, err := req.ReadBodyUpTo(maxBody)
	if err != nil {
		return nil, err
	}
	var items []rucio.Object
	if bytes.HasPrefix(bytes.TrimSpace(raw), []byte("{")) {
		items = make([]rucio.Object, 1)
		items[0], err = rucio.ScanObject(raw)
	} else {
		items, err = rucio.ObjectsOfBody(raw, "object or a list of them", "traces", maxItems)
	}
	if err != nil {
		return nil, rucio.FixedLimit(err)
	}
	for _, item := range items {
		if item == nil {
			return nil, command.Errorf(command.CodeInvalidObject, "a trace must be an object, not null")
		}
		if err := checkEventType(item); err != nil {
			return nil, err
		}
	}
	return items, nil
}

func checkEventType(trace rucio.Object) error {
	if _, found := trace["eventType"]; !found {
		return nil
	}
	if kind := stringField(trace, "eventType"); !slices.Contains(eventTypes, strings.ToLower(kind)) {
		return command.Errorf(command.CodeInvalidType,
			"Trace schema for eventType %.64s not found. This event type might not be supported.", kind)
	}
	return nil
}

// stringField returns a string of a trace, or "" if there is none.
func stringField(trace rucio.Object, key string) string {
	value, _ := trace.OptionalString(key) // a value of another type counts as missing
	return value
}

// addServerFields adds the time of arrival, the client's address and an id to each trace.
func addServerFields(items []rucio.Object, address string, now time.Time) {
	now = now.UTC()
	for _, item := range items {
		for key, value := range map[string]any{
			"traceIp": address, "traceTimeentry": now.Format("2006-01-02T15:04:05.000000+00:00"),
			"traceTimeentryUnix": float64(now.UnixMicro()) / 1e6, "traceId": strings.ReplaceAll(uuid.NewV4().String(), "-", ""),
		} {
			item[key], _ = json.Marshal(value) // texts and numbers never fail
		}
	}
}
