package rules

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// activities are the transfer activities that a rule may have under the name schema "generic". Other schemas have
// their own activities, which only their clients know.
var activities = [...]string{
	"Data Brokering", "Data Consolidation", "Data Rebalancing", "Debug", "Express", "Functional Test", "Group Subscriptions",
	"Production Input", "Production Output", "Analysis Input", "Analysis Output", "Staging", "T0 Export", "T0 Tape",
	"Upload/Download (Job)", "Upload/Download (User)", "User Subscriptions", "Data Challenge",
}

// activityWithDID is the default activity of a rule that is created with its DID.
const activityWithDID = "default"

// checkActivity returns CodeInvalidObject if a rule cannot have the activity. An empty activity is allowed.
func checkActivity(req *edge.Request, activity string) error {
	if activity == "" || activity == activityWithDID || slices.Contains(activities[:], activity) {
		return nil
	}
	schema, err := req.NameSchema()
	if err != nil || schema.Name() != "generic" {
		return err
	}
	return command.Errorf(command.CodeInvalidObject,
		"Problem validating rule: '%.64s' is not an activity; there are %s", activity, strings.Join(activities[:], ", "))
}
