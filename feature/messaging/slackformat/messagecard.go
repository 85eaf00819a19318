package slackformat

// renderSection renders a section of a message card of Microsoft Teams, whose text is Markdown already.
func renderSection(section object) string {
	return joinParts("\n",
		formatBold(section.text("title")),
		section.text("activityTitle"), section.text("activitySubtitle"), section.text("activityText"), section.text("text"),
		section.renderEach("facts", "\n", func(fact object) string { return formatField(fact.text("name"), fact.text("value")) }))
}
