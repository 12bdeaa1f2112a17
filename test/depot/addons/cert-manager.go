// The four programs of cert-manager in one, chosen by the name of the file. Upstream's main packages are modules that are not
// published. This one starts the published controllers, without leader election and without metrics.
package main

import (
	"context"
	"net/http"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"
	core "k8s.io/api/core/v1"
	extensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	defaults "github.com/cert-manager/cert-manager/internal/apis/config/controller/v1alpha1"
	"github.com/cert-manager/cert-manager/internal/webhook"
	"github.com/cert-manager/cert-manager/pkg/controller"
	"github.com/cert-manager/cert-manager/pkg/controller/cainjector"
	"github.com/cert-manager/cert-manager/pkg/controller/configfile"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/acme"
	"github.com/cert-manager/cert-manager/pkg/issuer/acme/http/solver"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/selfsigned"
	"github.com/cert-manager/cert-manager/pkg/webhook/options"
)

func check(err error) {
	if err != nil {
		klog.Exit(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func runControllers(ctx context.Context) {
	var o controller.ContextOptions
	path := pflag.String("config", "", "")
	pflag.StringVar(&o.ClusterResourceNamespace, "cluster-resource-namespace", "", "")
	pflag.StringVar(&o.HTTP01SolverImage, "acme-http01-solver-image", "", "")
	pflag.IntVar(&o.MaxConcurrentChallenges, "max-concurrent-challenges", 60, "")
	pflag.Parse()

	file := configfile.New()
	check(file.DecodeAndConfigure(must(os.ReadFile(*path))))
	c := file.Config
	o.KubernetesAPIQPS, o.KubernetesAPIBurst = c.KubernetesAPIQPS, c.KubernetesAPIBurst
	o.EnableGatewayAPI = c.GatewayAPIConfig.Enabled
	o.HTTP01SolverResourceRequestCPU = resource.MustParse(c.ACMEHTTP01Config.SolverResourceRequestCPU)
	o.HTTP01SolverResourceRequestMemory = resource.MustParse(c.ACMEHTTP01Config.SolverResourceRequestMemory)
	o.HTTP01SolverResourceLimitsCPU = resource.MustParse(c.ACMEHTTP01Config.SolverResourceLimitsCPU)
	o.HTTP01SolverResourceLimitsMemory = resource.MustParse(c.ACMEHTTP01Config.SolverResourceLimitsMemory)
	o.ACMEHTTP01SolverRunAsNonRoot = c.ACMEHTTP01Config.SolverRunAsNonRoot
	o.DNS01CheckRetryPeriod = c.ACMEDNS01Config.CheckRetryPeriod
	o.CertificateRequestMinimumBackoffDuration = c.CertificateRequestMinimumBackoffDuration
	o.CertificateRequestMaximumBackoffDuration = c.CertificateRequestMaximumBackoffDuration

	factory := must(controller.NewContextFactory(ctx, o))
	for _, name := range defaults.DefaultEnabledControllers {
		one := must(controller.Known()[name](factory))
		go func() { check(one.Run(c.NumberOfConcurrentWorkers, ctx)) }()
	}
	shared := must(factory.Build())
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	shared.HTTP01ResourceMetadataInformersFactory.Start(ctx.Done())
	shared.GWShared.Start(ctx.Done())
	check(http.ListenAndServe(c.HealthzListenAddress, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
}

func runWebhook(ctx context.Context) {
	c := must(options.NewWebhookConfiguration())
	options.AddConfigFlags(pflag.CommandLine, c)
	pflag.Parse()
	check(must(webhook.NewCertManagerWebhookServer(klog.Background(), *c)).Run(ctx))
}

func runInjector(ctx context.Context) {
	check(extensions.AddToScheme(scheme.Scheme))
	config := ctrl.GetConfigOrDie()
	config.UserAgent = "cert-manager-cainjector" // The name of its field manager.
	// The injector learns of a new Secret from another watch. A cache could miss it then, and nothing would try again.
	uncached := client.Options{Cache: &client.CacheOptions{DisableFor: []client.Object{&core.Secret{}}}}
	manager := must(ctrl.NewManager(config, ctrl.Options{Client: uncached}))
	kinds := map[string]bool{cainjector.MutatingWebhookConfigurationName: true, cainjector.ValidatingWebhookConfigurationName: true}
	check(cainjector.RegisterAllInjectors(ctx, manager, cainjector.SetupOptions{EnabledReconcilersFor: kinds}))
	check(manager.Start(ctx))
}

func runSolver(context.Context) {
	var s solver.HTTP01Solver
	pflag.IntVar(&s.ListenPort, "listen-port", 8089, "")
	pflag.StringVar(&s.Domain, "domain", "", "")
	pflag.StringVar(&s.Token, "token", "", "")
	pflag.StringVar(&s.Key, "key", "", "")
	pflag.Parse()
	check(s.Listen(klog.Background()))
}

func main() {
	ctrl.SetLogger(klog.Background())
	pflag.CommandLine.ParseErrorsAllowlist.UnknownFlags = true
	programs := map[string]func(context.Context){
		"controller": runControllers,
		"webhook":    runWebhook,
		"cainjector": runInjector,
		"acmesolver": runSolver,
	}
	programs[filepath.Base(os.Args[0])](context.Background())
}
