interface Source {
  describe(values: readonly string[]): Promise<readonly { readonly value: string; readonly label: string }[]>;
}

/** Returns the labels of a picker's values, or the values if they cannot be looked up. */
export async function formatChoices(source: Source, values: readonly string[]): Promise<string> {
  const choices = values.length > 0 ? await source.describe(values).catch(() => []) : [];
  return values.map((value) => choices.find((choice) => choice.value === value)?.label ?? value).join(', ');
}
