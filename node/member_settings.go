package node

import (
	"fmt"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// checkPreferredLeaders returns an error if the setting preferred-leaders lists a name that is not a valid node
// name.
func checkPreferredLeaders(names []string) error {
	for _, name := range names {
		if err := nodefile.ValidateName(name); err != nil {
			return markWrongSetting(fmt.Errorf("preferred-leaders: %w", err))
		}
	}
	return nil
}

// memberRules returns the rules for automatic membership changes from the cluster settings. If it cannot read
// them, it returns the defaults without the removal of dead members, which the settings may forbid.
func (n *Node) memberRules() voters.Rules {
	rules := voters.Defaults
	_, err := n.readState(func(v kv.View) (none struct{}, err error) {
		settings, err := kv.ListSettings(v)
		if err != nil {
			return none, err
		}
		for _, s := range settings {
			switch s.Name {
			case catalogue.SettingPromoteAfter:
				rules.PromoteAfter, err = time.ParseDuration(s.Value)
			case catalogue.SettingRemoveDeadAfter:
				rules.RemoveDeadAfter, err = time.ParseDuration(s.Value)
			case catalogue.SettingMinQuorum:
				rules.MinQuorum, err = strconv.Atoi(s.Value)
			}
			if err != nil {
				return none, err
			}
		}
		return none, nil
	})
	if err != nil {
		n.logger.Debug("the settings of the membership cannot be read", "error", err)
		rules = voters.Defaults
		rules.RemoveDeadAfter = 0
	}
	return rules
}
