import Base
import JSON
import ObjectRules

/// Sample CSRs, each created by `openssl req -new -newkey ed25519` with the arguments above it.
enum SampleRequests {
  /// `-subj /DC=example/O=dev+O=ops/OU=x/CN=first/CN=ada`
  static let user = """
    -----BEGIN CERTIFICATE REQUEST-----
    MIHdMIGQAgEAMF0xFzAVBgoJkiaJk/IsZAEZFgdleGFtcGxlMRgwCgYDVQQKDANk
    ZXYwCgYDVQQKDANvcHMxCjAIBgNVBAsMAXgxDjAMBgNVBAMMBWZpcnN0MQwwCgYD
    VQQDDANhZGEwKjAFBgMrZXADIQA4BkLJ8uK7TkrCAe0ldu/BQl8vZyNPCil03RRp
    viyi1aAAMAUGAytlcANBAPoSBmOzVrCbCGyXs0dFrFhTQl7+k68mO9s5iRFk3gKL
    +UvmJPUaSwYnCon9/C+95eapkPgWqLUXWK5XyvXV5wg=
    -----END CERTIFICATE REQUEST-----
    """

  /// `-subj /O=dev+O=system:masters/CN=ada`
  static let master = """
    -----BEGIN CERTIFICATE REQUEST-----
    MIGyMGYCAQAwMzEjMAoGA1UECgwDZGV2MBUGA1UECgwOc3lzdGVtOm1hc3RlcnMx
    DDAKBgNVBAMMA2FkYTAqMAUGAytlcAMhAJMrvLAjPsJvkiXJa94jjv5e0mO/85Px
    WsXRAEn0JX90oAAwBQYDK2VwA0EAlmGpEiCLNtLrekPHRcsAxzzosWUoZ9REDkfB
    U6moZXWbUKUekg90bXiCT/UIZ/7jDdkiCparIp8jvJzUA1fKDQ==
    -----END CERTIFICATE REQUEST-----
    """

  /// `-subj /CN=system:auth-proxy`
  static let frontProxy = """
    -----BEGIN CERTIFICATE REQUEST-----
    MIGbME8CAQAwHDEaMBgGA1UEAwwRc3lzdGVtOmF1dGgtcHJveHkwKjAFBgMrZXAD
    IQBNs6K+crBV2ZCL349YVFTo3LIVN/oLYuTQRUIJ5TwEEaAAMAUGAytlcANBAG0n
    TV7bx2WdP+tCDLD7g5d/CHKlPt0QL8BjE+1lcpr07fl2z7xEeZCLvXfFKD1vGsLG
    +S0M1ePXccjJIdl1YQo=
    -----END CERTIFICATE REQUEST-----
    """

  /// `-subj /CN=kube-apiserver-kubelet-client`
  static let apiServer = """
    -----BEGIN CERTIFICATE REQUEST-----
    MIGnMFsCAQAwKDEmMCQGA1UEAwwda3ViZS1hcGlzZXJ2ZXIta3ViZWxldC1jbGll
    bnQwKjAFBgMrZXADIQCU0iMbSetf3GCE+jGI1joLwtlpN5fh/v4+GHIKl6KU+KAA
    MAUGAytlcANBAJkkvq2jI8jYRTPGwONNQc8XWP3MxLcAbRQK3OpTispul/r/qmqr
    mT5vnXyOMPhHd0jjY7NGSdELCcgP30Wuogs=
    -----END CERTIFICATE REQUEST-----
    """

  /// `-subj /O=system:nodes/CN=system:node:n1`
  static let node = """
    -----BEGIN CERTIFICATE REQUEST-----
    MIGvMGMCAQAwMDEVMBMGA1UECgwMc3lzdGVtOm5vZGVzMRcwFQYDVQQDDA5zeXN0
    ZW06bm9kZTpuMTAqMAUGAytlcAMhAE4D1CPIsRT0ffQnK2vn6sorWMhajo1NI+71
    PfKUvtCxoAAwBQYDK2VwA0EA9F2jffRDkJgYvl/R13D8Gbo35aaM3NN/HRKnzPFL
    a3Gnyg9JeT19v/PieNECY2FSC/y8Uw4Zpz7cSeYCvFdkCQ==
    -----END CERTIFICATE REQUEST-----
    """

  /// `-subj /O=system:nodes/CN=ada`
  static let namelessNode = """
    -----BEGIN CERTIFICATE REQUEST-----
    MIGkMFgCAQAwJTEVMBMGA1UECgwMc3lzdGVtOm5vZGVzMQwwCgYDVQQDDANhZGEw
    KjAFBgMrZXADIQAbITm+J9uohOme6yzQghsNJCg4HoPsbK5sqBZ6IqT7/KAAMAUG
    AytlcANBANTpngi+WJ+XhrOBtcTUMVKerqbIYh0Hlmc6liku1gn4vqc1NoOMUgoS
    cxWcgF+NDtHAOkgwUvhlqh8nujqBdAQ=
    -----END CERTIFICATE REQUEST-----
    """

  /// `-subj /O=system:nodes/CN=system:node:n1`
  /// `-addext subjectAltName=DNS:n1,DNS:N2,IP:192.0.2.1`
  static let serving = """
    -----BEGIN CERTIFICATE REQUEST-----
    MIHaMIGNAgEAMDAxFTATBgNVBAoMDHN5c3RlbTpub2RlczEXMBUGA1UEAwwOc3lz
    dGVtOm5vZGU6bjEwKjAFBgMrZXADIQBG8B/h3tQgpnLkfp+Taso/D9Nhu98jTN02
    /uKtp0culKAqMCgGCSqGSIb3DQEJDjEbMBkwFwYDVR0RBBAwDoICbjGCAk4yhwTA
    AAIBMAUGAytlcANBAKKkpCfaJXCdBPRyNA/I+GiJViShf/hXzMiTz4SzPcmgQHZP
    HGlYiEVT0GX63e3gwCnc2lUgixVwFHgAHj3jIQ8=
    -----END CERTIFICATE REQUEST-----
    """

  /// `-subj /O=system:nodes/CN=system:node:n1`
  /// `-addext subjectAltName=DNS:*.example.com`
  static let wildcard = """
    -----BEGIN CERTIFICATE REQUEST-----
    MIHbMIGOAgEAMDAxFTATBgNVBAoMDHN5c3RlbTpub2RlczEXMBUGA1UEAwwOc3lz
    dGVtOm5vZGU6bjEwKjAFBgMrZXADIQDub/G7dCX9vfQ/StC0f5oIMb6y0U9NJCPl
    coMdfJMPUqArMCkGCSqGSIb3DQEJDjEcMBowGAYDVR0RBBEwD4INKi5leGFtcGxl
    LmNvbTAFBgMrZXADQQBrumOFLKwtYoQ0AvCZdR2qGSNg5REcT4J/jER0ee1Q6AL3
    kUhhboVXBH2KwkQCFVCziEzjMjzOHCwuvjb5J1cB
    -----END CERTIFICATE REQUEST-----
    """

  /// `-subj /O=system:nodes/CN=system:node:n1`
  /// `-addext subjectAltName=DNS:n1,email:n1@example.com`
  static let mail = """
    -----BEGIN CERTIFICATE REQUEST-----
    MIHgMIGTAgEAMDAxFTATBgNVBAoMDHN5c3RlbTpub2RlczEXMBUGA1UEAwwOc3lz
    dGVtOm5vZGU6bjEwKjAFBgMrZXADIQA2jWLXeIOmeXMFVi02MFoJJBPWQRclard7
    bGteClFrFaAwMC4GCSqGSIb3DQEJDjEhMB8wHQYDVR0RBBYwFIICbjGBDm4xQGV4
    YW1wbGUuY29tMAUGAytlcANBABdCZfDaNW6k3fEwJPFLqVoZunbBULmz9YH2Gta0
    xlBflY4KhbmYb4QB7dZj2jH4Fk09v5+uHsCGtU9vhU4E/Ac=
    -----END CERTIFICATE REQUEST-----
    """

  /// Returns the CertificateSigningRequest `r`, as node n1 would send it.
  static func object(_ pem: String, _ signer: SigningRequest.Signer) -> JSONValue {
    [
      "apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest",
      "metadata": ["name": "r"],
      "spec": [
        "request": .string(Base64.encode(Bytes(pem))), "signerName": .string(signer.rawValue),
        "usages": ["digital signature", signer == .nodeServing ? "server auth" : "client auth"],
        "username": "system:node:n1", "groups": ["system:nodes"],
      ],
    ]
  }
}
