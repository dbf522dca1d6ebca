namespace Picodata.EndToEnd.Packages;

/// <summary>An API server of Kubernetes with its etcd, on the loopback of a network namespace. It judges and keeps objects; no controller or kubelet acts on them.</summary>
internal static class KubernetesApi
{
    /// <summary>Gives a shell in the folder whose kubectl and helm lead to the server. The server ends with the shell.</summary>
    public static async Task<Terminal> StartAsync(string folder, NetworkPlace place)
    {
        string token = Guid.NewGuid().ToString("N");
        Terminal shell = Terminal.In(folder, place, $"HOME={folder}", $"KUBECONFIG={folder}/kubeconfig");
        try
        {
            await shell.RunAsync($"openssl ecparam -genkey -name prime256v1 -noout -out accounts.key; echo {token},tester,1,system:masters >tokens.csv");
            shell.Start("exec etcd --data-dir etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 --listen-peer-urls http://127.0.0.1:2380");
            await shell.UntilAsync("etcdctl --endpoints 127.0.0.1:2379 endpoint health");
            shell.Start(
                "exec kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none --cert-dir certificates --token-auth-file tokens.csv "
                + "--service-account-key-file accounts.key --service-account-signing-key-file accounts.key --service-account-issuer tests --service-cluster-ip-range 10.96.0.0/24");
            await shell.UntilAsync("test -s certificates/apiserver.crt");
            await shell.RunAsync(
                "kubectl config set-cluster own --server https://127.0.0.1:6443 --certificate-authority certificates/apiserver.crt; "
                + $"kubectl config set-credentials own --token {token}; kubectl config set-context own --cluster own --user own; kubectl config use-context own");
            await shell.UntilAsync("kubectl get --raw /readyz; kubectl get namespace default");
            return shell;
        }
        catch
        {
            shell.Dispose();
            throw;
        }
    }
}
