package migration

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
)

const kindOption = "option"

// clusterSections are the sections of the server configuration that a migration does not copy, because they apply
// to only one installation. Each maps to the reason.
var clusterSections = map[string]string{
	"policy": "the policy is a setting of each installation",
	"dapple": "the options of this section are settings of each installation",
	"scrub":  "the progress of a mover",
	"check":  "the progress of a mover",
}

// hintUnknownDIDs names the option that programs for Rucio may need after a move to Dapple.
const hintUnknownDIDs = "POST /replicas/list returns 404 if all its DIDs are unknown; " +
	"if programs such as DIRAC or PanDA need Rucio's empty list, send PUT /config/" + rseattr.OptionEmptyList + "/true"

// listOptions lists a server's configuration options, each with the API requests that copy it to the migration's
// target. If the target is Rucio, there is no request to remove an option, because Rucio's daemons need them.
func listOptions(ctx context.Context, r *run, api *client.Client, _ string) (list []reference, err error) {
	var sections map[string]map[string]any
	err = api.Call(ctx, http.MethodGet, []string{"config"}, nil, &sections)
	for section, options := range sections {
		for option, value := range options {
			set := request{http.MethodPost, []string{"config"}, map[string]any{section: map[string]any{option: value}}}
			one := reference{name: section + "/" + option, value: optionText(value), add: set, update: set, leftOut: clusterSections[section], sensitive: true}
			if value == nil {
				one.leftOut = whyNoValue
			}
			if why, ignored := rseattr.OptionNoEffect(section, option); ignored {
				one.noEffect = []string{why}
			}
			if !r.system.rucio {
				one.remove = request{http.MethodDelete, []string{"config", section, option}, nil}
			}
			list = append(list, one)
		}
	}
	return list, err
}

// optionText normalizes an option's value, so that values that servers treat as equal have the same text.
func optionText(value any) string {
	text := fmt.Sprint(value)
	switch strings.ToLower(text) {
	case "true", "yes", "on":
		return "true"
	case "false", "no", "off":
		return "false"
	}
	if number, err := strconv.ParseFloat(text, 64); err == nil {
		return fmt.Sprint(number)
	}
	return text
}
