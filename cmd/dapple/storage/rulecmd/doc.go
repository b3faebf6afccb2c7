// Package rulecmd has the commands dapple rule and dapple subscription.
package rulecmd
