package main

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

func TestEveryRouteHasACrowdOrAReason(t *testing.T) {
	operations, err := requests.ReadOperations()
	require.NoError(t, err)
	loads, err := routeLoads()
	require.NoError(t, err)

	var routes []string
	for _, o := range operations {
		routes = append(routes, o.String())
		hasCrowd := slices.ContainsFunc(loads, func(load routeLoad) bool { return load.name == o.String() })
		assert.NotEqual(t, isExcused(o), hasCrowd, o)
	}

	assert.Subset(t, routes, slices.Collect(maps.Keys(errorStatuses)))
	for _, patterns := range routesWithoutCrowd {
		for _, pattern := range patterns {
			assert.True(t, slices.ContainsFunc(routes, routePattern(pattern).MatchString), "%s matches no route", pattern)
		}
	}
}
