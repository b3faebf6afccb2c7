package rse

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Every property that expressions know selects the RSE by its value, and by no other.
func TestExpressionsOnProperties(t *testing.T) {
	tx := rseStore(
		&RSE{
			Name: "A", Volatile: true, AvailableRead: true, CountryName: "Switzerland", RegionCode: "GE", Continent: "EU", TimeZone: "CET",
			ISP: "CERN", ASN: "513", QoSClass: "cheap", Longitude: new(6.0), Latitude: new(46.25),
		},
		&RSE{Name: "B", Staging: true, AvailableDelete: true},
	)
	for expression, want := range map[string]string{
		"volatile":                  "A",
		"volatile=no|volatile=0":    "",
		"volatile=0":                "B",
		"staging_area=False":        "A",
		"availability_read=1":       "A",
		"availability_delete=true":  "B",
		"availability=4":            "A",
		"country_name=Switzerland":  "A",
		"region_code=GE":            "A",
		"continent=EU":              "A",
		"time_zone=CET":             "A",
		"ISP=CERN":                  "A",
		"ASN=513":                   "A",
		"qos_class=cheap":           "A",
		"longitude=6":               "A",
		"latitude=46":               "",
		`*\latitude=0`:              "A B",
		"A=true":                    "A",
		"continent=EU|staging_area": "A B",
	} {
		got, err := ResolveExpression(tx, expression)
		if want == "" {
			require.Error(t, err, expression)
			continue
		}
		require.NoError(t, err, expression)
		require.Equal(t, want, joinNames(got), expression)
	}
}

func TestKnownOperations(t *testing.T) {
	p := Priorities{Read: 1, Write: 2, Delete: 3, ThirdPartyCopyRead: 4, ThirdPartyCopyWrite: 5}
	for i, operation := range []string{OperationRead, OperationWrite, OperationDelete, OperationThirdPartyCopyRead, OperationThirdPartyCopyWrite} {
		require.True(t, KnownOperation(operation), operation)
		require.Equal(t, i+1, *p.operationField(operation))
		require.Equal(t, i+1, *p.priorityFields()[i], "the stored order")
	}
	require.False(t, KnownOperation("eat"))
}
