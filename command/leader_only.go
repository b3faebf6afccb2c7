package command

// LeaderOnly reports whether only the leader proposes this type of command. No client request results in one,
// and the leader refuses it from other nodes.
func (t Type) LeaderOnly() bool {
	switch t {
	case TypeTermStart, TypeGenesis, TypeTrimChanges, TypeRaiseFeatures, TypeAddSigningKey, TypeUseJoinToken,
		TypeExpireUnavailable, TypeForgetExpired, TypeIndexLifetimes, TypeCarryOutRules, TypeLoseFiles:
		return true
	}
	return false
}
