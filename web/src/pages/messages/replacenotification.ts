/**
 * Shows a notification in place of those with its tag, which iOS would keep. They are closed
 * afterwards, because other systems alert again unless they do the replacing.
 */
export async function replaceNotification(registration: ServiceWorkerRegistration, title: string, options: NotificationOptions): Promise<void> {
  await registration.showNotification(title, options);
  const shown = await registration.getNotifications({ tag: options.tag });
  const index = shown.findLastIndex((notification) => JSON.stringify(notification.data) === JSON.stringify(options.data));
  // The list is in the order of creation, so a notification that has arrived meanwhile stays.
  for (const earlier of shown.slice(0, Math.max(index, 0))) earlier.close();
}
