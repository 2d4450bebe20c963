/// The default priority levels and flow schemas, as in Kubernetes. The line formats are:
///
///     level NAME TYPE SHARES LENDABLE-PERCENT [QUEUES HAND-SIZE QUEUE-LENGTH]
///     flow NAME LEVEL PRECEDENCE [DISTINGUISHER]
///      from KIND/NAME...
///      VERBS GROUPS RESOURCES [everywhere]
///      VERBS at PATHS
///
/// A level without queues rejects excess requests. `core` is the core API group. `everywhere`
/// includes cluster-scoped resources.
let flowControlText: StaticString = """
  level catch-all Limited 5 0
  level exempt Exempt 0 0
  level global-default Limited 20 50 128 6 50
  level leader-election Limited 10 0 16 4 50
  level node-high Limited 40 25 64 6 50
  level system Limited 30 33 64 6 50
  level workload-high Limited 40 50 128 6 50
  level workload-low Limited 100 90 128 6 50
  flow catch-all catch-all 10000 ByUser
   from Group/system:unauthenticated Group/system:authenticated
   * * * everywhere
   * at *
  flow endpoint-controller workload-high 150 ByUser
   from User/system:kube-controller-manager ServiceAccount/kube-system/endpoint-controller \
  ServiceAccount/kube-system/endpointslicemirroring-controller
   get,create,update core endpoints
  flow exempt exempt 1
   from Group/system:masters
   * * * everywhere
   * at *
  flow global-default global-default 9900 ByUser
   from Group/system:unauthenticated Group/system:authenticated
   * * * everywhere
   * at *
  flow kube-controller-manager workload-high 800 ByNamespace
   from User/system:kube-controller-manager
   * * * everywhere
   * at *
  flow kube-scheduler workload-high 800 ByNamespace
   from User/system:kube-scheduler
   * * * everywhere
   * at *
  flow kube-system-service-accounts workload-high 900 ByNamespace
   from ServiceAccount/kube-system/*
   * * * everywhere
   * at *
  flow probes exempt 2
   from Group/system:unauthenticated Group/system:authenticated
   get at /healthz,/readyz,/livez
  flow service-accounts workload-low 9000 ByUser
   from Group/system:serviceaccounts
   * * * everywhere
   * at *
  flow system-leader-election leader-election 100 ByUser
   from User/system:kube-controller-manager User/system:kube-scheduler \
  ServiceAccount/kube-system/*
   get,create,update coordination.k8s.io leases
  flow system-node-high node-high 400 ByUser
   from Group/system:nodes
   * core nodes,nodes/status everywhere
   * coordination.k8s.io leases
  flow system-nodes system 500 ByUser
   from Group/system:nodes
   * * * everywhere
   * at *
  flow workload-leader-election leader-election 200 ByUser
   from ServiceAccount/kube-system/*
   get,create,update core endpoints,configmaps
   get,create,update coordination.k8s.io leases
  """
