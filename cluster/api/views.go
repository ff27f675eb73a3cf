package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/gstorm/gstorm/internal/service/views"
)

// ViewTarget is what a view is to show.
type ViewTarget struct {
	Topology  string `json:"topology"` // its name
	Component string `json:"component"`
}

// Views returns all views, sorted by name.
func (c *Client) Views(ctx context.Context) (list []views.View, err error) {
	err = c.do(ctx, http.MethodGet, "/views", nil, &list)
	return list, err
}

// SetView adds a view, or points it to something else.
func (c *Client) SetView(ctx context.Context, name string, to ViewTarget) error {
	return c.do(ctx, http.MethodPut, "/v1/views/"+url.PathEscape(name), to, nil)
}

// RemoveView removes a view.
func (c *Client) RemoveView(ctx context.Context, name string) error {
	return c.do(ctx, http.MethodDelete, "/v1/views/"+url.PathEscape(name), nil, nil)
}

// ViewRows returns rows of a view, or of TOPOLOGY/COMPONENT, whose keys begin with prefix. next is the Next of the page before; "": it is the first.
func (c *Client) ViewRows(ctx context.Context, name, prefix, next string, limit int) (page views.Rows, err error) {
	if next == "" {
		next = views.Path + url.PathEscape(name) + "?" + url.Values{"limit": {strconv.Itoa(limit)}, "prefix": {prefix}}.Encode()
	}
	err = c.do(ctx, http.MethodGet, next, nil, &page)
	return page, err
}
