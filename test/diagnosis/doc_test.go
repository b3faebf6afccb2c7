// Package diagnosis checks with real nodes and the real program that an operator finds the cause of a slow cluster:
// by the warnings about slow requests, by 'dapple cluster top', and by 'dapple cluster debug'.
package diagnosis
