package alerting

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/observe/alerts"
)

// message returns what a webhook gets for a notice.
func (w *Webhook) message(cluster string, n *alerts.Notice, now time.Time) any {
	switch w.form {
	case slackForm:
		return slackMessageOf(cluster, n)
	case alertmanagerForm:
		return []postableAlert{postableOf(cluster, n, now)}
	}
	return jsonMessageOf(cluster, n)
}

// jsonMessage is the generic form. docs/operate/alerts.md describes it.
type jsonMessage struct {
	ID      string `json:"id"`
	Status  string `json:"status"`
	Cluster string `json:"cluster,omitempty"`
	alerts.Finding
	Severity string    `json:"severity"`
	Began    time.Time `json:"began"`
	Ended    time.Time `json:"ended,omitzero"`
	Why      string    `json:"why,omitempty"`
}

func jsonMessageOf(cluster string, n *alerts.Notice) jsonMessage {
	m := jsonMessage{
		ID: fmt.Sprintf("%d-%d", n.Began.UnixMilli(), n.Number), Status: "firing", Cluster: cluster, Finding: n.Finding, Severity: n.Severity,
		Began: n.Began, Ended: n.Ended, Why: n.Why,
	}
	if n.Resolved() {
		m.Status = "resolved"
	}
	return m
}

// slackMessage is the form of Slack's incoming webhooks, with all formatting, mentions and previews turned off.
type slackMessage struct {
	Text        string `json:"text"`
	Markdown    bool   `json:"mrkdwn"`
	Parse       string `json:"parse"`
	LinkNames   bool   `json:"link_names"`
	UnfurlLinks bool   `json:"unfurl_links"`
	UnfurlMedia bool   `json:"unfurl_media"`
}

// slackEscapes are the three characters that Slack interprets in any text. The word joiner after @ is for services that take Slack's form,
// and find mentions in plain text.
var slackEscapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "@", "@\u2060")

func slackMessageOf(cluster string, n *alerts.Notice) slackMessage {
	where := alerts.Line(cmp.Or(n.Topology, n.Node))
	if cluster != "" {
		where = strings.TrimSuffix(alerts.Line(cluster)+"/"+where, "/")
	}
	text := fmt.Sprintf("Resolved in %s: %s", where, n)
	if !n.Resolved() {
		text = fmt.Sprintf("%s in %s: %s: %s", strings.ToUpper(n.Severity), where, n.Diagnosis, n.Summary)
		if n.Detail != "" {
			text += "\n" + n.Detail
		}
		if n.Advice != "" {
			text += "\nWhat to do: " + n.Advice
		}
	}
	return slackMessage{Text: slackEscapes.Replace(text), Parse: "none"}
}

// postableAlert is an alert in version 2 of Alertmanager's API.
type postableAlert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`
}

const (
	// refreshEvery is how often Alertmanager gets the alerts that fire, which it forgets when it restarts.
	refreshEvery = time.Minute
	// validFor is after how long Alertmanager ends an alert that is not refreshed. It outlasts a change of leader.
	validFor = 10 * time.Minute
)

// postableOf has the labels that the rule GstormAlert of docs/operate/prometheus-rules.yaml gives.
func postableOf(cluster string, n *alerts.Notice, now time.Time) postableAlert {
	a := postableAlert{
		Labels: map[string]string{
			"alertname": "GstormAlert", "diagnosis": n.Diagnosis, "severity": n.Severity, "cluster": cluster, "topology": n.Topology, "component": n.Component, "node": n.Node,
		},
		Annotations: map[string]string{"summary": n.Summary, "description": n.Detail, "advice": n.Advice},
		StartsAt:    n.Began, EndsAt: cmp.Or(n.Ended, now.Add(validFor)),
	}
	for _, all := range []map[string]string{a.Labels, a.Annotations} {
		maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	}
	return a
}
