"""The wording of errors about the provider with which members sign in."""

from quorate_web.server.i18n import lazy

TEXTS = {
    # Its answers
    "sign-in-tls": lazy(
        "The certificate of %(host)s is not trusted (%(reason)s). If it is from a private CA, "
        "enter that CA's certificate."
    ),
    "sign-in-issuer-differs": lazy(
        "The provider calls itself %(issuer)s. Enter that as the issuer. If that fails, enter the "
        "whole address %(address)s."
    ),
    "sign-in-issuer-other": lazy(
        "The provider's answer names another issuer. Check the issuer here and at the provider."
    ),
    "sign-in-issuer-tenant": lazy(
        "This issuer is for all tenants. Put your directory (tenant) ID in place of “common” or "
        "“organizations”."
    ),
    "sign-in-issuer-github": lazy(
        "%(address)s does not answer as GitHub does. Check the address and the client ID."
    ),
    "sign-in-redirect": lazy(
        "The provider refuses the redirect address. Register exactly %(address)s there."
    ),
    "sign-in-claim": lazy(
        "The provider sends no claim “%(claim)s”, but only these: %(claims)s. Have it release that "
        "claim or a verified “email”, or choose another claim."
    ),
    "sign-in-claim-unverified": lazy(
        "The provider does not say that your address is verified (the claim email_verified). "
        "Verify it there, or choose a claim for a column of accounts. If members cannot change "
        "their addresses there, let the desk trust them under “More settings”."
    ),
    "sign-in-addresses-hidden": lazy(
        "GitHub refuses to show e-mail addresses, so only members with an account on the member "
        "list can sign in. Register an OAuth app, or let your GitHub App read the account "
        "permission “Email addresses”."
    ),
    "sign-in-stale-login": lazy(
        "The provider has not asked for the password again. Let it honour prompt=login, or "
        "choose not to ask again under “More settings”."
    ),
    # Its settings
    "sign-in-setting-missing": lazy("Fill this in."),
    "sign-in-address-invalid": lazy(
        "Enter an address that begins with https://, such as https://login.example.org."
    ),
    "sign-in-ca-invalid": lazy("Paste a certificate that begins with -----BEGIN CERTIFICATE-----."),
    "sign-in-off": lazy("Signing in with an account is not set up."),
    "sign-in-no-site": lazy("The voting site's address is unknown. Enter it in the settings."),
}
