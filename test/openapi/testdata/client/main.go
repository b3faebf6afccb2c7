// This program calls the seven replica routes, and then further operations, through the generated client, and prints the results.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func decode[T any](text []byte) (value T) {
	err := json.Unmarshal(text, &value)
	return must(value, err)
}

func header(name, value string) RequestEditorFn {
	return func(_ context.Context, r *http.Request) error {
		r.Header.Set(name, value)
		return nil
	}
}

func main() {
	ctx, url := context.Background(), os.Args[1]
	login := must(must(NewClientWithResponses(url)).LogInWithPasswordWithResponse(ctx,
		&LogInWithPasswordParams{XRucioUsername: &os.Args[2], XRucioPassword: &os.Args[3]}))
	fmt.Println("login:", login.StatusCode())
	api := must(NewClientWithResponses(url, WithRequestEditorFn(header("X-Rucio-Auth-Token", login.HTTPResponse.Header.Get("X-Rucio-Auth-Token")))))
	list := func(name string) {
		got := must(api.ListReplicasWithResponse(ctx, nil, ReplicaQuery{Dids: &[]DIDName{{Scope: "s", Name: name}}, AllStates: new(true)}))
		file := decode[Replica](got.Body)
		fmt.Println("list:", got.StatusCode(), file.Name, file.States)
	}

	files := []NewFile{{Scope: "s", Name: "a", Bytes: 5, Adler32: new("0cc737eb")}, {Scope: "s", Name: "b", Bytes: 6}}
	fmt.Println("add:", must(api.AddReplicasWithResponse(ctx, nil, NewReplicas{Rse: "DISK", Files: files})).StatusCode())

	got := must(api.GetReplicasWithResponse(ctx, "s", "a", nil))
	file := decode[Replica](got.Body)
	fmt.Println("get:", got.StatusCode(), file.Name, file.States)

	array := must(api.GetReplicasWithResponse(ctx, "s", "a", nil, header("Accept", "application/json")))
	fmt.Println("array:", (*array.JSON200)[0].Name)

	changes := decode[ReplicaStateChanges]([]byte(`{"rse": "DISK", "files": [{"scope": "s", "name": "a", "state": "UNAVAILABLE"}]}`))
	fmt.Println("update:", must(api.UpdateReplicaStatesWithResponse(ctx, nil, changes)).StatusCode())
	list("a")

	pfns := []string{"davs://se.example:443/d/s/b"}
	found := must(api.GetDIDsFromReplicasWithResponse(ctx, nil, PFNs{Pfns: pfns}))
	fmt.Println("find:", found.StatusCode(), decode[PFNMatch](found.Body))

	declared := must(api.DeclareBadReplicasWithResponse(ctx, nil, Declaration{Pfns: &pfns, Reason: new("damaged")}))
	fmt.Println("declare:", declared.StatusCode(), decode[map[string]any](declared.Body))
	list("b")

	names := decode[ReplicaNames]([]byte(`{"rse": "DISK", "files": [{"scope": "s", "name": "a"}]}`))
	fmt.Println("delete:", must(api.DeleteReplicasWithResponse(ctx, nil, names)).StatusCode())
	fmt.Println("get:", must(api.GetReplicasWithResponse(ctx, "s", "a", nil)).StatusCode())

	callAll(ctx, api)
	useRulesAndQuotas(ctx, api)
}
