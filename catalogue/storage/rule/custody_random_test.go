package rule_test

import (
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/command"
)

// addStrangers lets ann and eve register root's files and change their states everywhere.
func (c *chaos) addStrangers() {
	done(c.store, account.Add, &command.AddAccount{Name: "eve", Type: "USER"})
	for _, element := range elements {
		done(c.store, limit.Set, &command.SetAccountLimit{Account: "eve", Rse: element, Bytes: 45})
	}
	c.permit("add_replicas", "anyone")
	c.permit("update_replicas_states", "anyone")
}

func (c *chaos) anyState() uint32 {
	return uint32(rapid.SampledFrom([]byte("AAACCUTBD")).Draw(c.T, "state"))
}

func (c *chaos) claim() {
	_ = tryAs(c.store, c.of("claimant", "ann", "eve", "root"), catalogue.AddReplicas, &command.AddReplicas{Rse: c.place(), Files: []*command.NewFile{
		{Scope: "s", Name: c.fileName(), Bytes: 10, State: c.anyState(), Adler32: c.of("adler32", "", adler)},
	}})
}

func (c *chaos) claimState() {
	_ = tryAs(c.store, c.of("claimant", "ann", "eve"), catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{
		Rse: c.place(), Files: []*command.ReplicaChange{{Scope: "s", Name: c.fileName(), State: c.anyState()}},
	})
}

func (c *chaos) verify() {
	_ = try(c.store, damage.Verify, &command.VerifyReplicas{Rse: c.place(), Files: []*command.ReadFile{
		{Scope: "s", Name: c.fileName(), Bytes: 10, Adler32: adler, Md5: c.of("md5", "", md5), Compared: c.yes("compared")},
	}})
}

func (c *chaos) suspect() {
	_ = tryAs(c.store, "eve", catalogue.DeclareSuspicious, &command.DeclareSuspicious{
		Reason: "odd", Replicas: []*command.ReplicaAt{{Scope: "s", Name: c.fileName(), Rse: c.place()}},
	})
}
