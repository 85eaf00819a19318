package slackformat

// renderDiscord renders the content and the embeds of Discord's format, whose text is Markdown already.
func renderDiscord(payload object) string {
	return joinParts("\n\n", payload.text("content"), payload.renderEach("embeds", "\n\n", renderEmbed))
}

func renderEmbed(embed object) string {
	author := embed.child("author")
	return joinParts("\n",
		formatLink(author.text("name"), author.text("url")),
		formatBold(formatLink(embed.text("title"), embed.text("url"))),
		embed.text("description"),
		embed.renderEach("fields", "\n", func(field object) string { return formatField(field.text("name"), field.text("value")) }),
		formatLink("", embed.child("image").text("url")),
		embed.child("footer").text("text"))
}
