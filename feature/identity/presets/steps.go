package presets

type step struct{ english, japanese string }

// steps has the instructions for each preset and protocol. {urls} stands for the return URLs, and
// {audience} for the entity ID of the service provider.
var steps = map[string][]step{
	"entra oidc": {
		{
			"In the Microsoft Entra admin center, open App registrations > New registration, and choose the accounts of this tenant only.",
			"Microsoft Entra 管理センターで「アプリの登録」>「新規登録」を開き、シングルテナントを選びます。",
		},
		{
			"Under Authentication, add the platform Web with these redirect URIs: {urls}",
			"「認証」でプラットフォーム「Web」を追加し、次のリダイレクト URI を登録します: {urls}",
		},
		{
			"Under Certificates & secrets, create a client secret. Copy its value, not its ID, and note when it expires.",
			"「証明書とシークレット」でクライアントシークレットを作成します。ID ではなく値をコピーし、有効期限を控えておきます。",
		},
		{
			"Under Token configuration, add the optional claims email and xms_edov to the ID token. If xms_edov is not listed, add it to optionalClaims in the manifest. Without both, the user principal name is the address.",
			"「トークン構成」で、オプションの要求 email と xms_edov を ID トークンに追加します。xms_edov が一覧にない場合は、マニフェストの optionalClaims に記述します。追加しない場合は、ユーザープリンシパル名がメールアドレスになります。",
		},
		{
			"For group mappings, add a groups claim with only the groups assigned to the application, because a token holds at most 200. The values are object IDs.",
			"グループをマッピングする場合は、アプリケーションに割り当てたグループだけをグループ要求に含めます（トークンの上限は 200 件）。値はオブジェクト ID です。",
		},
		{
			"Under Enterprise applications, require assignment, assign the users and groups, and grant admin consent under Permissions.",
			"「エンタープライズアプリケーション」で割り当てを必須にし、ユーザーとグループを割り当てて、「アクセス許可」で管理者の同意を与えます。",
		},
		{
			"Copy the application (client) ID and the directory (tenant) ID from Overview. You can enter the tenant ID as the issuer.",
			"「概要」からアプリケーション（クライアント）ID とディレクトリ（テナント）ID をコピーします。発行者にはテナント ID をそのまま入力できます。",
		},
	},
	"entra saml": {
		{
			"In the Microsoft Entra admin center, open Enterprise applications > New application, create your own, and choose Single sign-on > SAML.",
			"Microsoft Entra 管理センターの「エンタープライズアプリケーション」で独自のアプリケーションを作成し、「シングルサインオン」>「SAML」を選びます。",
		},
		{
			"Enter the identifier {audience} and these reply URLs: {urls}",
			"識別子 {audience} と、次の応答 URL を入力します: {urls}",
		},
		{
			"Keep the default claims. The object ID identifies a user, and the user principal name is the address.",
			"クレームは既定のままにします。オブジェクト ID でユーザーを識別し、ユーザープリンシパル名をメールアドレスとして使います。",
		},
		{
			"For group mappings, add a group claim with only the groups assigned to the application, because an assertion holds at most 150.",
			"グループをマッピングする場合は、アプリケーションに割り当てたグループだけをグループ要求に含めます（アサーションの上限は 150 件）。",
		},
		{
			"Assign the users and groups, and copy the App Federation Metadata URL.",
			"ユーザーとグループを割り当て、「アプリのフェデレーションメタデータ URL」をコピーします。",
		},
	},
	"okta oidc": {
		{
			"In the Admin Console, open Applications > Create App Integration, and choose OIDC and Web Application.",
			"Admin Console で「Applications」>「Create App Integration」を開き、「OIDC」と「Web Application」を選びます。",
		},
		{
			"Keep the grant type Authorization Code, assign the users, and enter these sign-in redirect URIs: {urls}",
			"付与タイプは「Authorization Code」のままにしてユーザーを割り当て、次のサインインリダイレクト URI を入力します: {urls}",
		},
		{
			"For group mappings, edit the groups claim on the Sign On tab, where it may be under Show legacy configuration. Name it groups, with a filter for the groups that you map.",
			"グループをマッピングする場合は、「Sign On」タブでグループクレームを編集します（「Show legacy configuration」の中にある場合があります）。クレーム名を groups とし、対象のグループに合うフィルターを設定します。",
		},
		{
			"Copy the client ID and secret from the General tab. The issuer is the URL of your organization, without -admin.",
			"「General」タブからクライアント ID とシークレットをコピーします。発行者は組織の URL（-admin を除いたもの）です。",
		},
	},
	"google oidc": {
		{
			"In the Google Cloud console, select a project of your organization, and set the audience of its OAuth consent screen to Internal.",
			"Google Cloud コンソールで組織のプロジェクトを選び、OAuth 同意画面の対象を「内部」にします。",
		},
		{
			"Create an OAuth client of the type Web application, with these authorized redirect URIs: {urls}",
			"種類が「ウェブアプリケーション」の OAuth クライアントを作成し、次の承認済みリダイレクト URI を登録します: {urls}",
		},
		{
			"Copy the client ID and secret.",
			"クライアント ID とシークレットをコピーします。",
		},
		{
			"In Sotto, list your Workspace domains as the email domains; other Google accounts are refused. Google sends no groups, so take them from a directory.",
			"Sotto のメールドメインに Workspace のドメインを指定します。それ以外の Google アカウントは拒否されます。Google はグループを送信しないため、グループはディレクトリから取り込みます。",
		},
	},
	"adfs oidc": {
		{
			"In AD FS Management, add an application group from the template Server application accessing a web API.",
			"「AD FS の管理」で、テンプレート「Web API にアクセスするサーバーアプリケーション」からアプリケーショングループを追加します。",
		},
		{
			"Copy the client identifier, generate a shared secret, and add these redirect URIs: {urls}",
			"クライアント識別子をコピーして共有シークレットを生成し、次のリダイレクト URI を追加します: {urls}",
		},
		{
			"Use the client identifier as the identifier of the web API, and permit the scopes openid, email, profile and allatclaims.",
			"Web API の識別子にクライアント識別子を指定し、スコープ openid、email、profile、allatclaims を許可します。",
		},
		{
			"Give the web API a rule that sends LDAP attributes: E-Mail-Addresses as email, Display-Name as displayName, and Token-Groups - Unqualified Names as groups. Without it, the user principal name is the address.",
			"Web API に LDAP 属性を送信する規則を追加し、E-Mail-Addresses を email、Display-Name を displayName、Token-Groups - Unqualified Names を groups として送信します。規則がない場合は、ユーザープリンシパル名がメールアドレスになります。",
		},
	},
	"adfs saml": {
		{
			"In AD FS Management, add a claims-aware relying party trust with the identifier {audience} and these SAML assertion consumer endpoints (POST): {urls}",
			"「AD FS の管理」で、要求に対応する証明書利用者信頼を追加します。識別子は {audience}、SAML アサーションコンシューマーのエンドポイント（POST）は次のとおりです: {urls}",
		},
		{
			"Add a rule that sends LDAP attributes: objectGUID both as Name ID and as objectGUID, E-Mail-Addresses as E-Mail Address, Display-Name as displayName, and Token-Groups - Unqualified Names as Group.",
			"LDAP 属性を送信する規則を追加します。objectGUID を「名前 ID」と objectGUID の両方、E-Mail-Addresses を「電子メールアドレス」、Display-Name を displayName、Token-Groups - Unqualified Names を「グループ」として送信します。",
		},
		{
			"Once the provider is added in Sotto, import Sotto's metadata with Update-AdfsRelyingPartyTrust -MetadataFile, so that AD FS can verify the requests.",
			"Sotto にプロバイダーを追加したら、AD FS が要求の署名を検証できるよう、Update-AdfsRelyingPartyTrust -MetadataFile で Sotto のメタデータを取り込みます。",
		},
		{
			"Run Set-AdfsRelyingPartyTrust with -SamlResponseSignature MessageAndAssertion, because assertions that are encrypted with AES-CBC need a signed response.",
			"Set-AdfsRelyingPartyTrust で -SamlResponseSignature MessageAndAssertion を設定します。AES-CBC で暗号化されたアサーションには、応答の署名が必要です。",
		},
	},
	"keycloak oidc": {
		{
			"In your realm, open Clients > Create client, choose OpenID Connect, and turn on Client authentication and Standard flow.",
			"レルムで「Clients」>「Create client」を開いて「OpenID Connect」を選び、「Client authentication」と「Standard flow」をオンにします。",
		},
		{
			"Enter these valid redirect URIs: {urls}",
			"「Valid redirect URIs」に次の URI を入力します: {urls}",
		},
		{
			"For group mappings, add a Group Membership mapper with the claim name groups to the client's dedicated scope. Keep Full group path on, and map values such as /staff. A member of a subgroup has only its path, such as /staff/sales.",
			"グループをマッピングする場合は、クライアントの専用スコープに「Group Membership」マッパーを追加し、クレーム名を groups にします。「Full group path」はオンのままにして、/staff のような値を指定します。サブグループのメンバーには、/staff/sales のようなサブグループのパスだけが送信されます。",
		},
		{
			"A new account needs a verified address: turn on Verify email for the realm, which needs a mail server, or Email verified for each user. For LDAP users, turn on Trust Email before they are imported.",
			"アカウントの作成には確認済みのメールアドレスが必要です。レルムの「Verify email」（メールサーバーが必要）か、各ユーザーの「Email verified」をオンにします。LDAP のユーザーは、取り込む前に「Trust Email」をオンにします。",
		},
		{
			"Copy the client secret from the Credentials tab.",
			"「Credentials」タブからクライアントシークレットをコピーします。",
		},
	},
	"authentik oidc": {
		{
			"Under Applications, create an application with an OAuth2/OpenID provider of the client type Confidential.",
			"「Applications」で、クライアントタイプが「Confidential」の OAuth2/OpenID プロバイダーとアプリケーションを作成します。",
		},
		{
			"Enter these redirect URIs, with strict matching: {urls}",
			"次のリダイレクト URI を「Strict」で登録します: {urls}",
		},
		{
			"Select a signing key and no encryption key. Keep the subject mode that is based on the hashed user ID.",
			"署名鍵を選び、暗号化鍵は選ばないでください。サブジェクトモードは、ユーザー ID のハッシュに基づく設定のままにします。",
		},
		{
			"authentik marks all addresses as unverified, so this preset trusts those in your email domains. Under System > Settings, keep Allow users to change email off, and let nobody enroll with an address that they have not confirmed.",
			"authentik はすべてのメールアドレスを未確認として送信するため、このプリセットは対象ドメインのアドレスを信頼します。「System」>「Settings」の「Allow users to change email」はオフのままにし、未確認のアドレスでの登録は許可しないでください。",
		},
		{
			"Copy the client ID, the secret, and the issuer with its final slash.",
			"クライアント ID、シークレット、発行者（末尾のスラッシュを含む）をコピーします。",
		},
	},
}
