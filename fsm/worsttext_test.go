package fsm

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// TestLongTextsAreWrittenOnce runs every command with each of its texts replaced by a long one. If it
// takes the text, it writes little more than it says: in its record, and in the change feed.
func TestLongTextsAreWrittenOnce(t *testing.T) {
	b, rows := &bench{tx: txtest.New()}, buildRegistry(nil)
	for _, c := range append(everyCommand(t), moreCommands(t)...) {
		row := rows[c.Type]
		if c.Type == command.TypeOnce {
			continue // carries another
		}
		message := row.newMessage()
		require.NoError(t, proto.Unmarshal(c.Payload, message))
		plain, err := b.try(t, row, c.Issuer, message)
		require.NoError(t, err)
		for _, size := range []int{255, 4000, 16 << 10, 1 << 20} {
			for _, mutant := range mutants(message, strings.Repeat("x", size)) {
				if row.texts.Check(payload(t, mutant.message)) != nil {
					continue
				}
				if o, err := b.try(t, row, c.Issuer, mutant.message); err == nil {
					require.Less(t, o.cost.written, plain.cost.written+4*size+1000, "%s with %s of %d bytes", c.Type, mutant.field, size)
				}
			}
		}
		b.do(t, row, c.Issuer, message)
	}
}

// worstOfLongest are the commands with the longest texts, the most terms and the most items that are
// accepted together.
func worstOfLongest() map[string]worstCase {
	longest := func(prefix string, size int) []string {
		names := numbered(prefix, 0, manyItems)
		for i, name := range names {
			names[i] = prefix + strings.Repeat("x", size-len(name)) + name[len(prefix):]
		}
		return names
	}
	reason := strings.Repeat("é", 255)
	return map[string]worstCase{
		"long names": func(s *worstStore) (command.Type, proto.Message, int) {
			return command.TypeAddReplicas, registration("ONE", longest("f", 250)...), manyItems
		},
		"long names attached": func(s *worstStore) (command.Type, proto.Message, int) {
			names := longest("f", 250)
			s.files("ONE", names...)
			s.collections(command.TypeDataset, "d", "e")
			s.fill("d", names...)
			return command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{attachment("e", shuffled(names)...)}}, manyItems
		},
		"long paths": func(s *worstStore) (command.Type, proto.Message, int) {
			return command.TypeAddReplicas, s.atPaths("ODD", longest("davs://one.example:443/x/", 4000)), manyItems
		},
		"long paths of quarantined files": func(s *worstStore) (command.Type, proto.Message, int) {
			c := &command.Quarantine{Rse: "ONE"}
			for _, path := range longest("/x/", 4000) {
				c.Files = append(c.Files, &command.Quarantine_File{Path: path})
			}
			return command.TypeQuarantine, c, manyItems
		},
		"suspicious with long reasons": func(s *worstStore) (command.Type, proto.Message, int) {
			names := longest("f", 250)
			s.files("ONE", names...)
			return command.TypeDeclareSuspicious, &command.DeclareSuspicious{Reason: reason, Replicas: badOf(names...).Replicas}, manyItems
		},
		"unknown PFNs that are long": func(s *worstStore) (command.Type, proto.Message, int) {
			return command.TypeDeclareSuspicious, &command.DeclareSuspicious{Reason: reason, Pfns: longest("davs://nowhere.example:443/x/", 4000)}, manyItems
		},
		"bad PFNs with long reasons": func(s *worstStore) (command.Type, proto.Message, int) {
			s.protocol("ONE")
			return command.TypeDeclareBadPFNs, &command.DeclareBadPFNs{State: 'B', Reason: reason, Pfns: longest("davs://one.example:443/x/", 4000)}, manyItems
		},
		"bad with long reasons": func(s *worstStore) (command.Type, proto.Message, int) {
			names := longest("f", 250)
			s.files("ONE", names...)
			c := badOf(shuffled(names)...)
			c.Reason = reason
			return command.TypeDeclareBad, c, manyItems
		},
		"files with long metadata": func(s *worstStore) (command.Type, proto.Message, int) {
			c := registration("ONE", numbered("f", 0, manyItems)...)
			for _, f := range c.Files {
				f.Meta = map[string]string{"own": `"` + strings.Repeat("x", 5000) + `"`}
			}
			return command.TypeAddReplicas, c, manyItems
		},
		"a key of DIDs with the most metadata": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("f", 0, manyItems)
			full := map[string]string{"own": `"` + strings.Repeat("x", did.MaxMetadataBytes-100) + `"`}
			for i := 0; i < manyItems; i += 500 {
				s.filesWith(full, names[i:i+500]...)
			}
			c := &command.SetMetadata{}
			for _, name := range names {
				c.Dids = append(c.Dids, settingOf(name, map[string]string{"x": "1"}))
			}
			return command.TypeSetMetadata, c, manyItems
		},
		"copies of rules with the longest sources": func(s *worstStore) (command.Type, proto.Message, int) {
			c := &command.ReportTransfers{}
			for _, job := range s.copying("ONE"+strings.Repeat("|TWO", 1000), numbered("f", 0, manyItems)...) {
				c.Reports = append(c.Reports, &command.JobReport{Job: job, Outcome: uint32(command.JobDone), Source: "ONE"})
			}
			return command.TypeReportTransfers, c, manyItems
		},
		"rules with the most terms": func(s *worstStore) (command.Type, proto.Message, int) {
			expression := "ONE"
			s.inBatches(400, func(i int) command.Command {
				return as(s.t, command.TypeAddRSE, &command.AddRSE{Name: fmt.Sprint("RSE", i), Uuid: fmt.Appendf(nil, "%016d", i), Settings: &command.RSESettings{}})
			})
			for i := 0; len(expression) < 2900; i++ {
				expression += fmt.Sprint("|tier=", i)
			}
			s.do(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "ONE", Bytes: -1})
			names := numbered("f", 0, manyItems/10)
			s.files("TWO", names...)
			return command.TypeAddRules, &command.AddRules{
				Dids: didNames(names...), Ids: uniqueIDs(len(names)),
				Options: &command.RuleOptions{Copies: 1, RseExpression: expression, SourceExpression: expression, Comment: strings.Repeat("x", 250), Activity: "x"},
			}, manyItems
		},
	}
}

// uniqueIDs returns ids for so many rules.
func uniqueIDs(n int) (ids []byte) {
	for i := range n {
		ids = fmt.Appendf(ids, "%016d", i)
	}
	return ids
}
