
export{r as StartScreen}from"./startscreen-64o7NjXU.js";