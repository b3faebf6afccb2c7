package edge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

func TestOrdinaryPFNsNeedNoAllocationAndNoView(t *testing.T) {
	add := &command.AddReplicas{Rse: "STORE", Files: []*command.NewFile{
		{},
		{Pfn: "https://store.example/a"},
		{Pfn: "https://store.example/a?X-Amz-Expires=1&X-Amz-Signature=0"},
		{Pfn: "srm://store.example/srm/managerv2?SFN=/a"},
	}}

	// This request has no node, so it cannot open a view.
	req := &Request{}
	var err error
	require.Zero(t, testing.AllocsPerRun(10, func() { err = req.refuseDroppedQueries(add) }))
	require.NoError(t, err)
}
