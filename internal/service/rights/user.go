package rights

import (
	"context"
	"fmt"
	"time"
)

// User is the sender of a request.
type User struct {
	Name string // of the token or the person; "": not known
	Rights
	// Session is when the person's session expires. It is zero for a token.
	Session time.Time
	// CanLogIn reports that the server has a login.
	CanLogIn bool
}

// Refusal returns the message for a user who lacks a verb. on is what it is needed for, such as `topology "shop"`.
func (u User) Refusal(v Verb, on string) string {
	who := u.Name
	if who == "" {
		who = "the caller"
	}
	return fmt.Sprintf("%s has the rights %s, and this needs the verb %s on %s", who, u.Rights, v, on)
}

type userKey struct{}

// NewContext returns a context with the sender of a request.
func NewContext(ctx context.Context, u User) context.Context {
	return context.WithValue(ctx, userKey{}, u)
}

// Of returns the user of NewContext. Without one it returns the role Admin: the server has no users, or does the work on its own behalf.
func Of(ctx context.Context) User {
	if u, ok := ctx.Value(userKey{}).(User); ok {
		return u
	}
	return User{Rights: Rights{Role: Admin}}
}
