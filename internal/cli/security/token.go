package security

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/identity"
	"github.com/gstorm/gstorm/internal/cli/command"
)

func (g *group) tokenCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "token", Usage: "create access tokens for users and programs", ArgsUsage: "new",
		Description: `Users and programs authenticate with a token. Its role says what they may do: view everything (read), also submit, kill and change
topologies (operate), or also change the cluster itself (admin). Agents have a file with hashes of the tokens, which the setting
tokens names. Changes of that file take effect at once. To revoke a token, remove its line.

   gstorm token new --name alice --role operate --file tokens`,
		Subcommands: []*cli.Command{
			command.New(cli.Command{
				Name: "new", Usage: "create a token",
				Description: `Prints the token, which can't be shown again, and the line for the token file of every agent. With --file the
line is added to that file, and only the token is printed.`,
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "name", Usage: "`NAME` of the user or program, for the log"},
					&cli.StringFlag{Name: "role", Usage: "`ROLE` is read, operate or admin"},
					&cli.IntFlag{Name: "days", Usage: "the token expires after `N` days (default: never)"},
					&cli.StringFlag{Name: "file", Usage: "add the line to `FILE`, which is created if it does not exist"},
				},
				Action: g.newToken,
			}),
		},
		Action: func(c *cli.Context) error { return command.NotAny(c, "new") },
	})
}

func (g *group) newToken(c *cli.Context) error {
	if c.NArg() > 0 {
		return command.Usagef(c, "unexpected argument %q", c.Args().First())
	}
	for _, flag := range []string{"name", "role"} {
		if c.String(flag) == "" {
			return command.Usagef(c, "--%s is missing", flag)
		}
	}
	var expires time.Time
	if c.IsSet("days") {
		valid, err := validity(c)
		if err != nil {
			return err
		}
		expires = time.Now().Add(valid)
	}
	secret, token, err := identity.NewToken(c.String("name"), identity.Role(c.String("role")), expires)
	if err != nil {
		return command.Usagef(c, "%v", err)
	}
	file := c.String("file")
	if file == "" {
		return g.env.Printf(`the token, which can't be shown again:

    %s

its line for the token file of every agent:

    %s
`, secret, token)
	}
	if err := identity.AddToken(file, token); errors.As(err, new(*fs.PathError)) {
		return fmt.Errorf("write token: %w", err)
	} else if err != nil {
		return command.Invalid(fmt.Errorf("%w; nothing was written", err))
	}
	return g.env.Printf("%s\n", secret)
}
