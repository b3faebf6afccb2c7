package node

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// storageTables have a row if the cluster has a rule, a subscription, a trash entry or a mover, or if a mover has
// ever made a copy.
var storageTables = []byte{kv.TableRule, kv.TableSubscription, kv.TableTrash, kv.TableMover, kv.TableTraffic}

// onlyKeepsRecords reports whether the cluster makes no use of rules, the trash and movers. It is false if the state
// cannot be read.
func (n *Node) onlyKeepsRecords() bool {
	v, err := n.machine.View()
	if err != nil {
		return false
	}
	defer v.Close()

	for _, table := range storageTables {
		hasRow := false
		low := []byte{table}
		err := v.Scan(low, kv.PrefixEnd(low), func(_, _ []byte) (bool, error) {
			hasRow = true
			return false, nil
		})
		if err != nil {
			return false
		}
		if hasRow {
			return false
		}
	}
	return true
}
