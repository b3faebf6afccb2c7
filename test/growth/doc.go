// Package growth tests that no request costs more than linearly in its size, or in the data that it touches.
//
// The sweep makes requests from the OpenAPI document and from the console's pages and forms, and grows each text, list and
// parameter by a factor of ten: alone, in pairs, and together with the catalogue. Scenarios do the same for writes that
// need data of their own. A cost that grows faster than linearly, or as a product, fails unless a stated limit bounds it.
//
// The cost is the memory that the process allocates. With -long, the tests use larger sizes and also judge processor time,
// which finds loops that allocate nothing. No check uses wall time.
//
// A further test counts the keys that each read route, page and read-only command needs. The count must not rise with
// unrelated records, unless the answer is about the whole catalogue or scope, or the read is a search without an index.
package growth
