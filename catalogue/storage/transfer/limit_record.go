package transfer

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"iter"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Endless is the value of Limit.Copies that means no limit.
const Endless = -1

// Limit bounds the number or the speed of concurrent file transfers, either at each RSE that an expression selects,
// or on each link (pair of source and destination RSE).
type Limit struct {
	Direction Direction
	// Activity is the activity that is limited, or AllActivities for their total. Expression selects the RSEs.
	Activity, Expression string
	// Sources, if set, makes this a limit on each link from an RSE of Sources to an RSE of Expression.
	Sources string
	// Copies is the maximum number of concurrent copies, or Endless.
	Copies int64
	// Speed limits the average bytes per second that movers lease. 0 means no limit.
	Speed uint64
	// Created and Updated are the times of the commands that created and last changed the limit, in microseconds.
	Created, Updated int64
}

const limitFormat = 1

// key returns the key of a limit. Direction, activity, expression and sources identify it.
func (l *Limit) key() []byte {
	key := append(append(append([]byte{kv.TableCopyLimit, byte(l.Direction)}, l.Activity...), 0), l.Expression...)
	if l.Sources != "" {
		key = append(append(key, 0), l.Sources...)
	}
	return key
}

// ID returns the transfer limit's id in the API: 32 hexadecimal digits, derived from a hash of its key.
func (l *Limit) ID() string {
	sum := sha256.Sum256(l.key())
	return hex.EncodeToString(sum[:16])
}

// AppendLimit encodes a transfer limit and appends it to b. ParseLimit decodes it.
func AppendLimit(b []byte, l *Limit) []byte {
	b = binary.AppendUvarint(binary.AppendVarint(append(b, limitFormat), l.Copies), l.Speed)
	return binary.AppendVarint(binary.AppendVarint(b, l.Created), l.Updated-l.Created)
}

// ParseLimit decodes a limit from its key and its value.
func ParseLimit(key, value []byte) (*Limit, error) {
	if len(key) < 2 {
		return nil, kv.ErrKey
	}
	activity, rest, err := kv.ParseText0(key[2:])
	if err != nil {
		return nil, err
	}
	expression, sources, _ := strings.Cut(string(rest), "\x00")
	d := kv.NewRecordReader(value, limitFormat)
	l := &Limit{
		Direction: Direction(key[1]), Activity: activity, Expression: expression, Sources: sources,
		Copies: d.Varint(), Speed: d.Uvarint(), Created: d.Varint(), Updated: d.Varint(),
	}
	l.Updated += l.Created
	return l, kv.RecordError(d.Done(), "limit of copies for", l.Expression)
}

// Limits returns all transfer limits, sorted by direction, activity and RSE expression.
func Limits(v kv.View) iter.Seq2[*Limit, error] {
	low := []byte{kv.TableCopyLimit}
	return kv.Records(v, low, kv.PrefixEnd(low), ParseLimit)
}

// limits holds all transfer limits with their parsed expressions.
type limits struct {
	all []parsedLimit
	// ofSources is set if any limit concerns source RSEs or links.
	ofSources bool
	// length is the total length in bytes of the RSE expressions of all transfer limits.
	length int
}

type parsedLimit struct {
	*Limit
	expression, sources rse.Expression
}

// bound is the combined effect of the limits of an RSE or a link, for one direction and activity.
type bound struct {
	copies int64
	speed  uint64
}

// bounds holds the transfer limits of one RSE or link. In its keys, only the direction and the activity are set.
type bounds map[counterKey]bound

// rseLimits are the transfer limits that apply at an RSE.
type rseLimits struct {
	bounds
	// sends and takes are the indexes in limits.all of the link limits that have this RSE as their source and as
	// their destination.
	sends, takes []int
}

func loadLimits(v kv.View) (*limits, error) {
	return kv.Cached(kv.CacheOf(v), kv.CacheCopyLimits, struct{}{}, func() (*limits, error) {
		known := &limits{}
		for l, err := range Limits(v) {
			if err != nil {
				return nil, err
			}
			parsed := parsedLimit{Limit: l}
			if parsed.expression, err = rse.ParseExpression(l.Expression); err == nil && l.Sources != "" {
				parsed.sources, err = rse.ParseExpression(l.Sources)
			}
			if command.CodeOf(err) == command.CodeInvalidRSEExpression || command.CodeOf(err) == command.CodeInvalidObject {
				continue // the stored expression is no longer valid, so the limit applies to no RSE
			}
			if err != nil {
				return nil, err
			}
			known.all = append(known.all, parsed)
			known.ofSources = known.ofSources || l.Direction == FromRSE || l.Sources != ""
			known.length += len(l.Expression) + len(l.Sources)
		}
		return known, nil
	})
}

// forRSE returns the limits that apply at an RSE.
func (l *limits) forRSE(v kv.View, element *rse.RSE) (*rseLimits, error) {
	if len(l.all) == 0 {
		return &rseLimits{}, nil
	}
	return kv.Cached(kv.CacheOf(v), kv.CacheCopyBounds, element.ID, func() (*rseLimits, error) {
		here := &rseLimits{bounds: bounds{}}
		for i, one := range l.all {
			selected := one.expression.In(element)
			switch {
			case one.Sources == "" && selected:
				here.add(one.Direction, one.Limit)
			case one.Sources != "" && selected:
				here.takes = append(here.takes, i)
			}
			if one.Sources != "" && one.sources.In(element) {
				here.sends = append(here.sends, i)
			}
		}
		return here, nil
	})
}

// forLink returns the combined limits of the link between two RSEs.
func (l *limits) forLink(source, destination *rseLimits) (all bounds) {
	takes := destination.takes
	for _, i := range source.sends {
		for len(takes) > 0 && takes[0] < i {
			takes = takes[1:]
		}
		if len(takes) == 0 || takes[0] != i {
			continue
		}
		if all == nil {
			all = bounds{}
		}
		all.add(onLink, l.all[i].Limit)
	}
	return all
}

// add merges a transfer limit into b. If several limits have the same direction and activity, b keeps the lowest
// number of copies and the lowest speed.
func (b bounds) add(direction Direction, l *Limit) {
	at := counterKey{direction: direction, activity: activityIDOf(l.Activity)}
	one, known := b[at]
	if !known {
		one.copies = Endless
	}
	if l.Copies != Endless && (one.copies == Endless || l.Copies < one.copies) {
		one.copies = l.Copies
	}
	if l.Speed != 0 && (one.speed == 0 || l.Speed < one.speed) {
		one.speed = l.Speed
	}
	b[at] = one
}
