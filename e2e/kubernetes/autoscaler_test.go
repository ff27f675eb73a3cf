package kubernetes

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

const externalMetrics = "external.metrics.k8s.io/v1beta1"

// adapterManifest registers an address as the API of external metrics.
const adapterManifest = `{apiVersion: v1, kind: Service, metadata: {name: adapter}, spec: {ports: [{port: 443, targetPort: %[3]s}]}}
---
{apiVersion: v1, kind: Endpoints, metadata: {name: adapter}, subsets: [{addresses: [{ip: %[2]s}], ports: [{port: %[3]s}]}]}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.external.metrics.k8s.io}
spec: {group: external.metrics.k8s.io, version: v1beta1, groupPriorityMinimum: 100, versionPriority: 100, insecureSkipTLSVerify: true, service: {name: adapter, namespace: %[1]s}}
---
`

// adapter takes the place of Prometheus and its adapter: it serves the wanted workers of a topology from the metrics of the pods.
func (l *ledger) adapter(topology string) http.Handler {
	wanted := regexp.MustCompile(`(?m)^gstorm_topology_wanted_workers\{[^}]*topology="` + topology + `"[^}]*\} (\d+)`)
	mux := http.NewServeMux()
	mux.HandleFunc("/apis/"+externalMetrics, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"kind":"APIResourceList","apiVersion":"v1","groupVersion":%q,"resources":[]}`, externalMetrics)
	})
	mux.HandleFunc("/apis/"+externalMetrics+"/namespaces/{namespace}/gstorm_topology_wanted_workers", func(w http.ResponseWriter, r *http.Request) {
		var items []string
		for ip := range strings.FieldsSeq(l.try("kubectl", "get", "pods", "-o", "jsonpath={.items[*].status.podIP}")) {
			if net.ParseIP(ip) == nil {
				continue
			}
			_, body := get("http://"+ip+":7777/metrics", token)
			if found := wanted.FindStringSubmatch(body); found != nil && r.FormValue("labelSelector") == "topology="+topology {
				items = append(items, fmt.Sprintf(`{"metricName":"gstorm_topology_wanted_workers","timestamp":%q,"value":%q}`, time.Now().Format(time.RFC3339), found[1]))
			}
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"kind":"ExternalMetricValueList","apiVersion":%q,"items":[%s]}`, externalMetrics, strings.Join(items, ","))
	})
	return mux
}

// TestTheAutoscalerOfTheManual: the number of pods follows the CPU time that the topology needs.
func TestTheAutoscalerOfTheManual(t *testing.T) {
	l := newLedger(t)
	upgrade := func(burn string) {
		l.run("helm", "upgrade", "--install", "ledger", filepath.Join(rendered("1"), "chart"), "--set", "resources.requests.cpu=500m", "--set-json", `env=[{"name":"BURN","value":"`+burn+`"}]`)
	}
	ip := l.kubectl("get", "nodes", "-o", `jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}`)
	server := httptest.NewUnstartedServer(l.adapter("ledger"))
	l.check(server.Listener.Close())
	var err error
	server.Listener, err = net.Listen("tcp", ip+":0")
	l.check(err)
	server.StartTLS()
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	example, err := os.ReadFile("../../docs/operate/hpa.yaml")
	l.check(err)
	file := filepath.Join(t.TempDir(), "autoscaler.yaml")
	l.check(os.WriteFile(file, []byte(fmt.Sprintf(adapterManifest, strings.ToLower(t.Name()), ip, port)+strings.NewReplacer("orders", "ledger", "300", "10").Replace(string(example))), 0o600))
	l.kubectl("apply", "-f", file)
	defer l.kubectl("delete", "--ignore-not-found", "-f", file)
	replicas := func() string { return l.kubectl("get", "deployment/ledger", "-o", "jsonpath={.spec.replicas}") }

	l.step("half a core of work", 1, func() {
		upgrade("0.005")
		l.until("there are 2 pods", func() bool { return replicas() == "2" })
		l.workers(2)
	})
	l.step("less work", 1, func() {
		upgrade("0.0001")
		l.until("there is 1 pod", func() bool { return replicas() == "1" })
		l.settle(1)
	})
	l.conclude()
}
