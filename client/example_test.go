package client_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
)

func ExampleClient_ListReplicas() {
	c, err := client.New(client.Config{URLs: []string{"http://node1:8080", "http://node2:8080"}, User: "joe", Password: "secret"})
	if err != nil {
		panic(err)
	}
	defer c.Close()
	query := client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "user.joe", Name: "dataset"}}}
	for file, err := range c.ListReplicas(context.Background(), query) {
		if errors.Is(err, client.ErrNotFound) {
			fmt.Println("there is no such dataset")
			return
		}
		if err != nil {
			panic(err)
		}
		fmt.Println(file.Name, file.RSEs)
	}
}
