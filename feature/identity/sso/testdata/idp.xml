<?xml version="1.0" encoding="UTF-8"?>
<md:EntityDescriptor xmlns:md="urn:oasis:names:tc:SAML:2.0:metadata" xmlns:ds="http://www.w3.org/2000/09/xmldsig#" entityID="https://idp.example.org/saml">
  <md:IDPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol">
    <md:KeyDescriptor use="encryption">
      <ds:KeyInfo><ds:X509Data><ds:X509Certificate>MIIDCzCCAfOgAwIBAgIUW8rS4JjrvLQve1BuY+dkQbgn/BIwDQYJKoZIhvcNAQELBQAwFTETMBEGA1UEAwwKZW5jcnlwdGlvbjAeFw0yNjEyMjYxMzQwMDZaFw0zNjEyMjMxMzQwMDZaMBUxEzARBgNVBAMMCmVuY3J5cHRpb24wggEiMA0GCSqGSIb3DQEBAQUAA4IBDwAwggEKAoIBAQCmV2dInGdY56DJvQ8fg27YZwbZu71dl9PA06LlzSGxKVEfkUab2fGChn6khRRc9NfH0asHIp1LQkQ06WHBxIwdpZvzk4xatvaqkyTqy48ulWb/thmTuzkE68VdyZbMF3ZbeGKEnj7mEfdOVOMGERpOQZft5svVrdUrp0jd3YUchzSEeikHRvWGX1AMucf1VB2o8uI9uvydWyzalzFW7JLogpNDeWy3q8AomSWrTDBF79sXa7VE2nxujxJ2mfZYN1NFwJztgG3YzFg7DDQ1PfyUG+ZpovO7AH0mJeqhV7EyNjStwrFPJcdLbekiVpWHwGEY381g8M0eKmqy2LyIvOQbAgMBAAGjUzBRMB0GA1UdDgQWBBRl+qBb8cmWf/akro2XeIQTHcVqajAfBgNVHSMEGDAWgBRl+qBb8cmWf/akro2XeIQTHcVqajAPBgNVHRMBAf8EBTADAQH/MA0GCSqGSIb3DQEBCwUAA4IBAQBaNswy1CRtAOB9/zySYRZ3f1+EImZ79lznz6fjO0i6BQxHJqwGBNWoks3MBDI/zTsd1K/juv/7OtG98cilkJ25ahHvE0Lg96sFF0x6XA9MTWZLwrsnOTNPG9HDLVatrHstPb85MaZdd2TtxNToSG/I/R2eRrd29cOzdFI35odCPgBTvwiLKDOhQ30tekB56OsFisQAH4/acavWNFTWn82EdCpJwxg/xGFB9xChkY3oNYJdSHlUayN7xrwOJ43MNGn4PSsjWKyLusMx6IP/XWwExu9mshR7h4Iym7DyP6iEnF+bj2fzpsEtarEY5H9nAg8fsbT5MzT46TG1S6VmvRwQ</ds:X509Certificate></ds:X509Data></ds:KeyInfo>
    </md:KeyDescriptor>
    <md:KeyDescriptor use="signing">
      <ds:KeyInfo><ds:X509Data><ds:X509Certificate>
MIIDBTCCAe2gAwIBAgIUAjXvB/EY1vSVu9kGcLlWglHThWQwDQYJKoZIhvcNAQEL
BQAwEjEQMA4GA1UEAwwHc2lnbmluZzAeFw0yNjEyMjYxMzQwMDVaFw0zNjEyMjMx
MzQwMDVaMBIxEDAOBgNVBAMMB3NpZ25pbmcwggEiMA0GCSqGSIb3DQEBAQUAA4IB
DwAwggEKAoIBAQCMDO2hXYO1oLPUb6gOk5hfvFpxTfqZrA/R9fUv+qsZLv42BN7Y
gpKm/oE1XU7qOYP1PRyAUXWgByVnwzbqGXLX4+IK6wvNJE7DXhbAUXg+B7kgTal4
6yu+4Tpo/AewFpXOrs07VYD2SHCdYzxDo6TwsQopKlZGBt4sanQAT47HBGFXt8cX
7Pk7W1D7V/GI7j768Idd02/QnmbvPELG+uYA4YaRSJaB9d1Qrgfwkf3ccMpj9Hqf
LKrTYO+hH6+NW7eevFC6QQ42WwmacXafnf2DNTGANKHZptvjlUxVKGf0vtigXOKb
y7QPjuVJMrwxYPkt4gnmtIS5SWKeTgErG8DjAgMBAAGjUzBRMB0GA1UdDgQWBBTq
MvVIkN/Cfsq8SVG1I10oQIe0ZzAfBgNVHSMEGDAWgBTqMvVIkN/Cfsq8SVG1I10o
QIe0ZzAPBgNVHRMBAf8EBTADAQH/MA0GCSqGSIb3DQEBCwUAA4IBAQB7btsAfhsY
VDQEn+p/5hCZlhInY6++ea80WMuWgKZ/z+M/AyXRomilcBmhB7hPKPPlKSISC+mz
aW63wpxCJP+tVlHF808X4w+vaQn6P/rGvrHHZdE8K9tiV1rCxHtD/rV+6WOnb9f/
rBNHZ5VgBqvQLgfXaGp/QNLi4YfvVeaCULLaDxWqvgfl0q52ptoRnUGywfR08oll
ua3j90q7sTDFx2Np59j43yCkDHDxdpChfA+n/mCYtyoZEVMvHcp5eInxU9BiwUwg
XG8BblHSLQTZTOVuu+dXsUhndHkil3tpqUDyMsIbAUIu+pkfD1adhik2WB26B3na
Cu6JtiKV/Jfi
      </ds:X509Certificate></ds:X509Data></ds:KeyInfo>
    </md:KeyDescriptor>
    <md:SingleSignOnService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST" Location="https://idp.example.org/post"/>
    <md:SingleSignOnService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect" Location="https://idp.example.org/sso?tenant=1&amp;app=2"/>
  </md:IDPSSODescriptor>
  <md:Organization><md:OrganizationName xml:lang="fr">Société Exemple</md:OrganizationName></md:Organization>
</md:EntityDescriptor>
