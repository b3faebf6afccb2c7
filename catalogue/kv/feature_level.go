package kv

// The feature level says which rules the commands of the log follow. It is part of the replicated
// state. The leader raises it with an entry of the log once every member knows a higher one. Until
// then the new rules do not apply, so that an old log replays to the same state, and new commands
// must not be proposed, because older members would stop at them.
//
// Each release has one level, and a cluster rises from its level to the newest in one step. The
// first release (2344e2c) had no levels, which is level 0. No cluster has ever had levels 1 to 7.
const (
	// Level8 is the level of release f97131b. It brought:
	//   - names are checked by apply, cluster settings, join tokens, passwords that can be changed;
	//   - DIDs that expire, metadata integers of 64 bits, replicas that keep their path;
	//   - a bound on the work of one command (did.WorkLimit);
	//   - rules, account limits, requests for copies, deletions and subscriptions.
	Level8 = 8
	// Level9 is the level of release 0.2.0. Every text has a limit, and so have the bytes that a command
	// writes. The leader's incremental work is shared fairly among rules. A file whose last copy was
	// declared bad stays in its datasets for a grace time. Subscriptions see metadata that changes later.
	Level9 = 9
	// Level10 is the level of release 0.3.0. It brings:
	//   - who vouched for a replica, and when a mover last verified it;
	//   - survivors that deletions hold, and the trash;
	//   - the index of GUIDs and of other metadata;
	//   - closed datasets that expire with their last file;
	//   - the events of a dataset in its DID record, if the dataset has other metadata;
	//   - permissions that are checked on effects, and a share per account of each common limit;
	//   - scopes whose names are paths, and the path algorithm {name}.
	Level10 = 10
	// Level11 is the level of release 0.4.0. It brings:
	//   - the setting pause-deletions, rules that an admin imports with their locks, and checksums that an admin corrects;
	//   - fewer accounts that add checksums, vouch_for_replicas that lifts borrowing and shares, no debt for a lone account,
	//     unread replicas that are evicted first, restores that need room and yield to emptying;
	//   - imported files that count as changed only from their import on, and none at RSEs with hashed paths;
	//   - reports of strangers that leave a copy good, and findings of movers that do not expire;
	//   - datasets that remember their lost files, and withdrawn files, whose content can be replaced;
	//   - the indexes by RSE and of rules;
	//   - replicas in a folder in place that clients may delete while movers may not;
	//   - attachments that return whether the dataset or the trashed file is restored first;
	//   - a purge that keeps the last copy of a wanted file, and that also follows MaxSpaceAvailable;
	//   - trashed files that keep their paths, and the refusal of replicas and quarantined files in a trash;
	//   - the markers of storages, and copies that are not good while their storage is away;
	//   - the refusal that a site's mover declares a replica bad whose file has not arrived yet;
	//   - copies that are made again if their RSE has changed its address meanwhile;
	//   - trash entries that name no rule if the file was detached and then evicted.
	Level11 = 11
)

// NewestFeatureLevel is the newest feature level that this program knows, and the level of a new
// cluster.
const NewestFeatureLevel = Level11

// The low bits of the stored number are the schema version, the high bits the feature level. A
// program without feature levels reads a schema version that it does not know, and refuses the
// store.
const (
	schemaBits = 8
	schemaMask = 1<<schemaBits - 1
)

// FeatureLevel returns the feature level of the store. It is 0 before Genesis and in clusters of
// the first release.
func FeatureLevel(v View) (uint64, error) {
	n, err := systemNumber(v, systemSchema)
	return n >> schemaBits, err
}

// PutFeatureLevel stores the feature level, together with the schema version. Commands below Level11 do not maintain
// the indexes of that level, so these are not complete then.
func PutFeatureLevel(tx Writer, level uint64) {
	if level < Level11 {
		tx.Delete(SystemKey(SystemIndexes))
	}
	putSystemNumber(tx, systemSchema, SchemaVersion|level<<schemaBits)
}

// Reached reports whether the cluster has reached a feature level.
func Reached(v View, level uint64) (bool, error) {
	now, err := FeatureLevel(v)
	return now >= level, err
}

// systemLevel11Time is the stored name of the system key of Level11Time.
const systemLevel11Time = "level-11-time"

// Level11Time returns the log time at which the cluster rose to Level11. It is 0 if the cluster has not risen yet, or
// began at that level.
func Level11Time(v View) (int64, error) {
	at, err := systemNumber(v, systemLevel11Time)
	return int64(at), err
}

// PutLevel11Time stores the time that Level11Time returns.
func PutLevel11Time(tx Writer, at int64) { putSystemNumber(tx, systemLevel11Time, uint64(at)) }
