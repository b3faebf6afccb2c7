// Package members changes who is a member and who votes. Only the leader does so: for nodes that
// ask to join (admit.go), and for operators and by the rules of package voters (change.go).
//
// Package voters decides which changes are safe, and package admission decides which nodes may join.
package members
