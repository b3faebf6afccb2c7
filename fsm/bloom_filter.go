package fsm

const (
	// keysPerWord is the number of keys per word of a full bloomFilter, which then has about 0.5 % false positives.
	keysPerWord = 4
	wordBytes   = 8
)

// bloomFilter is a set of keys' hashes that may report a hash that it lacks, but never misses one that it has. All
// four bits of a hash are in one word, so a lookup costs one memory access.
type bloomFilter []uint64

// placeOf returns the word of a hash, and its bits in that word.
func (b bloomFilter) placeOf(hash uint64) (word *uint64, bits uint64) {
	index := (hash >> 32) * uint64(len(b)) >> 32
	return &b[index], 1<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63) | 1<<(hash>>18&63)
}

func (b bloomFilter) add(hash uint64) {
	word, bits := b.placeOf(hash)
	*word |= bits
}

func (b bloomFilter) mayContain(hash uint64) bool {
	word, bits := b.placeOf(hash)
	return *word&bits == bits
}
